package kafka

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Successors, also of later releases, must build these bytes.
func TestLinesOfABatch(t *testing.T) {
	at := time.Date(2027, 1, 5, 8, 0, 0, 0, time.UTC)
	p := &recordGroup{batch: batch{first: 7, last: 9, time: 1, separator: "\n", format: FormatRecords}, records: []*kgo.Record{
		{Topic: "t", Offset: 7, Timestamp: at, Key: []byte("k"), Value: []byte("{\"a\": 1.0}\n"), Headers: []kgo.RecordHeader{
			{Key: "z", Value: []byte("2")}, {Key: "a"}, {Key: "z", Value: []byte("1")},
		}},
		{Offset: 8, Timestamp: time.UnixMilli(-1), Key: []byte{0xff}},
		{Offset: 9, Timestamp: at, Value: []byte{0, 1}},
	}}
	const want = `{"key":"k","headers":{"a":null,"z":["2","1"]},"time":"2027-01-05T08:00:00.000Z","offset":7,"value":"{\"a\": 1.0}\n"}
{"key":{"$base64":"/w=="},"headers":{},"time":null,"offset":8,"tombstone":true,"value":null}
{"key":null,"headers":{},"time":"2027-01-05T08:00:00.000Z","offset":9,"value":{"$base64":"AAE="}}
`
	m := p.content(nil)
	if string(m.Body) != want {
		t.Errorf("got\n%swant\n%s", m.Body, want)
	}
	if _, _, b, err := parsePlace(m.Place); b != p.batch {
		t.Errorf("%s is parsed as %v, %v", m.Place, b, err)
	}
}

func TestLayoutHasANewVersionOnlyWithAFormat(t *testing.T) {
	const released = `{"fairlead":1,"until":3,"batches":[{"separator":"\n","ranges":[[0,2,5]]}]}`
	o, err := parseLayout(released)
	if got := newLayout(o.Until, o.Alone, o.batches()).String(); got != released || err != nil {
		t.Errorf("got %s, %v", got, err)
	}
	batches := append(o.batches(), batch{first: 3, last: 4, separator: "\n", format: FormatRecords})
	if o, err = parseLayout(newLayout(5, 0, batches).String()); o.Version != 2 || !reflect.DeepEqual(o.batches(), batches) {
		t.Errorf("got %v, %v", o, err)
	}
	for _, later := range []string{`{"fairlead":3}`, `{"fairlead":2,"until":3,"batches":[{"separator":"\n","format":"x","ranges":[[0,2,5]]}]}`} {
		if _, err := parseLayout(later); err == nil {
			t.Errorf("%s is accepted", later)
		}
	}
}

func TestInvalidLines(t *testing.T) {
	for content, want := range map[string]string{
		" \n":                                 "no records",
		`"text"`:                              "record 1: each record must be an object",
		`{"value":1} {"key":1,"offset":41}`:   "record 2 (offset 41): value is missing or null",
		`{"key":1,"value":null}`:              "value is missing or null",
		`{"tombstone":true,"value":""}`:       "cannot have a value",
		`{"id":1,"offset":5,"value":1}`:       `record 1 (offset 5): unknown member "id"`,
		`{"value":1,"headers":[]}`:            "headers is an array",
		`{"value":{"$base64":"!"}}`:           "must be a string in base64",
		`{"value":{"$base64":null}}`:          "must be a string in base64",
		`{"value":{"a":"","$base64":"AA=="}}`: "only member",
		`{"value":"\ud800"}`:                  "surrogate",
		`{"value":[1`:                         "truncated",
	} {
		if _, err := readLines([]byte(content), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", content, err, want)
		}
	}
}

func FuzzLines(f *testing.F) {
	f.Add([]byte("k"), []byte(`{"$base64":"AA=="}`), []byte{})
	f.Add([]byte{}, []byte("\uFEFF\u2028\\u0000\"\r\n"), []byte{0xc3})
	f.Add([]byte{0}, []byte(strings.Repeat("é\"", 50_000)), []byte("null"))
	f.Fuzz(func(t *testing.T, key, value, header []byte) {
		_, _ = readLines(value, nil) // must not panic
		want := line{key: key, value: value, headers: []kgo.RecordHeader{{Key: "h", Value: header}, {Key: "h"}}, offset: "0"}
		got, err := readLines(appendLine(nil, &kgo.Record{Key: key, Value: value}, want.headers), nil)
		if err != nil || !reflect.DeepEqual(got, []line{want}) {
			t.Errorf("got %.100q, %v, want %.100q", got, err, want)
		}
	})
}
