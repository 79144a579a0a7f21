package avro

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"runtime"
	"strings"
	"testing"
)

func logical(base, name string) string {
	return fmt.Sprintf(`{"type":%q,"logicalType":%q}`, base, name)
}

func recordOf(fields string) string {
	return `{"type":"record","name":"Order","namespace":"shop","fields":[` + fields + `]}`
}

// fieldOf returns a record with the one field a.
func fieldOf(fieldType string) string { return recordOf(`{"name":"a","type":` + fieldType + `}`) }

const (
	amount  = `{"type":"bytes","logicalType":"decimal","precision":25,"scale":2}`
	events  = `["null",{"type":"record","name":"Created","fields":[{"name":"id","type":"int"}]},{"type":"record","name":"Canceled","fields":[{"name":"id","type":"int"}]}]`
	ints    = `{"type":"array","items":"int"}`
	nulls   = `{"type":"array","items":"null"}`
	counts  = `{"type":"map","values":"int"}`
	colors  = `{"type":"enum","name":"Color","symbols":["RED","BLUE"]}`
	chained = `["null","Order"]`
)

// samples have the type of a field, its value in hexadecimal, and its JSON.
var samples = [][3]string{
	{`"boolean"`, "01", "true"},
	{`"int"`, "ffffffff0f", "-2147483648"},
	{`"long"`, "feffffffffffffffff01", "9223372036854775807"},
	{`"float"`, "cdcccc3d", "0.1"},
	{`"float"`, "0000c07f", `"NaN"`},
	{`"double"`, "000000000000f0ff", `"-Infinity"`},
	{`"double"`, "0000000000000080", "-0"},
	{`"double"`, "0100000000000000", "5e-324"},
	{`"string"`, "08c3bc0a22", `"ü\n\""`},
	{`"bytes"`, "04000a", `"AAo="`},
	{`{"type":"fixed","name":"F","size":2}`, "ff00", `"/wA="`},
	{colors, "02", `"BLUE"`},
	{amount, "041752", "59.70"},
	{amount, "02ff", "-0.01"},
	{amount, "0200", "0.00"},
	{amount, "040080", "1.28"},
	{amount, "0280", "-1.28"},
	{amount, "12ff0000000000000000", "-184467440737095516.16"},
	{`{"type":"fixed","name":"F","size":4,"logicalType":"decimal","precision":9}`, "fffffffe", "-2"},
	{`{"type":"fixed","name":"F","size":1,"logicalType":"decimal","precision":9}`, "01", `"AQ=="`},
	{`{"type":"fixed","name":"F","size":16,"logicalType":"uuid"}`, "123e4567e89b12d3a456426614174000", `"123e4567-e89b-12d3-a456-426614174000"`},
	{logical("int", "date"), "acc502", `"2027-01-04"`},
	{logical("int", "date"), "feffffff0f", `"+5881580-07-11"`},
	{logical("int", "date"), "ffffffff0f", `"-5877641-06-23"`},
	{logical("int", "time-millis"), "02", `"00:00:00.001"`},
	{logical("int", "time-millis"), "80f0b252", `"24:00:00.000"`},
	{logical("long", "timestamp-millis"), "01", `"1969-12-31T23:59:59.999Z"`},
	{logical("long", "timestamp-millis"), "feffffffffffffffff01", `"+292278994-08-17T07:12:55.807Z"`},
	{logical("long", "timestamp-nanos"), "ffffffffffffffffff01", `"1677-09-21T00:12:43.145224192Z"`},
	{logical("long", "local-timestamp-micros"), "02", `"1970-01-01T00:00:00.000001"`},
	{logical("string", "date"), "0261", `"a"`},
	{`["string","null"]`, "02", "null"},
	{`["null",` + counts + `]`, "0202086e756c6c0200", `{"null":1}`},
	{`["int","long"]`, "0202", `{"long":1}`},
	{events, "040e", `{"shop.Canceled":{"id":7}}`},
	{events, "00", "null"},
	{ints, "04020400", "[1,2]"},
	{counts, "0402610202620400", `{"a":1,"b":2}`},
	{chained, "020200", `{"a":{"a":null}}`},
}

func mustParse(t testing.TB, text string, references ...string) *Schema {
	t.Helper()
	s, err := Parse(text, references...)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return s
}

func unhex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func wantError(t *testing.T, input string, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%.100s: got error %v, want %q", input, err, want)
	}
}

func TestValuesSurviveARoundTrip(t *testing.T) {
	for _, c := range samples {
		s, want := mustParse(t, fieldOf(c[0])), `{"a":`+c[2]+`}`
		if got, err := s.Decode(unhex(t, c[1])); err != nil || string(got) != want {
			t.Errorf("decode %s: got %s, %v, want %s", c[0], got, err, want)
		}
		if got, err := s.Encode(nil, []byte(want)); err != nil || hex.EncodeToString(got) != c[1] {
			t.Errorf("encode %s: got %x, %v, want %s", want, got, err, c[1])
		}
	}
}

func TestEncodeAcceptsOtherSpellingsOfTheSameValue(t *testing.T) {
	for _, c := range [][3]string{
		{`"int"`, "3.00", "3"},
		{`"long"`, "1e18", "1000000000000000000"},
		{`"float"`, "0.10000000149011612", "0.1"},
		{`"double"`, "0.10000000000000001", "0.1"},
		{amount, "5.970e1", "59.70"},
		{logical("long", "timestamp-millis"), `"2027-01-05T09:00:00.500000+01:00"`, `"2027-01-05T08:00:00.500Z"`},
		{`["null","string","long"]`, "5", `{"long":5}`},
		{counts, `{"b":2,"a":1}`, `{"a":1,"b":2}`},
	} {
		s := mustParse(t, c[0])
		record, err := s.Encode(nil, []byte(c[1]))
		if got, _ := s.Decode(record); err != nil || string(got) != c[2] {
			t.Errorf("%s: got %s, %v, want %s", c[1], got, err, c[2])
		}
	}
}

func TestEncodeRefusesWhatWouldChange(t *testing.T) {
	millis := logical("long", "timestamp-millis")
	for _, c := range [][3]string{
		{`"int"`, "2147483648", "does not fit in a 32-bit"},
		{`"long"`, "9223372036854775808", "does not fit in a 64-bit"},
		{`"long"`, "1e99999999999", "more than 19 digits"},
		{`"int"`, "1.5", "not a whole number"},
		{`"int"`, `"3"`, "is a string, but the schema requires a number"},
		{`["null","int"]`, `"3"`, "is a string, but the schema requires a number"},
		{`"string"`, "null", "is null"},
		{`"float"`, "1e60", "too large"},
		{`"float"`, "1e-60", "would become 0"},
		{`"float"`, "16777217", "would become 16777216"},
		{`"double"`, "9007199254740993", "would become 9007199254740992"},
		{amount, "19.999", "more than 2 decimal places"},
		{amount, "1e23", "more than 23 digits"},
		{`"bytes"`, `"a b"`, "not base64"},
		{`{"type":"fixed","name":"F","size":2}`, `"AA=="`, "has 1 bytes"},
		{colors, `"red"`, "use one of RED, BLUE"},
		{logical("string", "uuid"), `"17"`, "not a UUID"},
		{millis, `"2027-01-05T08:00:00.0001Z"`, "more than 3 digits"},
		{millis, `"2027-01-05T08:00:00"`, "with a zone"},
		{millis, "1799136000", "with a zone"},
		{logical("long", "timestamp-nanos"), `"2027-01-05T08:00:00.0000000001Z"`, "more than 9 digits"},
		{logical("long", "timestamp-nanos"), `"2300-01-01T00:00:00Z"`, "outside the range"},
		{logical("long", "local-timestamp-millis"), `"2027-01-05T08:00:00Z"`, "without a zone"},
		{logical("int", "date"), `"2027-02-29"`, "not a date"},
		{logical("int", "date"), `"2027-01-05T08:00:00"`, "not a date"},
		{logical("int", "date"), `"+5881580-07-12"`, "outside the range"},
		{events, `{"id":7}`, "ambiguous in a union; name one of its types (null, shop.Created, shop.Canceled)"},
		{`["int","long"]`, "1", "ambiguous"},
		{`["int","long"]`, "null", "fits no type"},
		{events, `{"shop.Created":{"ib":7}}`, `a["shop.Created"].ib: shop.Created has no such field; did you mean id?`},
		{events, `{"shop.Created":{}}`, `a["shop.Created"].id: the field is missing`},
		{ints, "[1,true]", "a[1]: true is a boolean"},
		{counts, `{"k":[]}`, `a["k"]: [] is an array`},
	} {
		_, err := mustParse(t, fieldOf(c[0])).Encode(nil, []byte(`{"a":`+c[1]+`}`))
		wantError(t, c[1], err, "field a")
		wantError(t, c[1], err, c[2])
	}
	for text, want := range map[string]string{
		"": "empty", `{"a":1,"a":2}`: "duplicate", `{"a":1} {"a":2}`: "more content follows", `{"a":`: "invalid JSON", `{"a":"\ud800"}`: "invalid JSON",
	} {
		_, err := mustParse(t, fieldOf(`"int"`)).Encode(nil, []byte(text))
		wantError(t, text, err, want)
	}
}

func TestMissingFieldsGetTheirDefaults(t *testing.T) {
	for _, c := range [][3]string{
		{`["null","string"]`, "null", "null"},
		{`["null","string","int"]`, "5", `{"int":5}`},
		{amount, `"\u0017R"`, "59.70"},
		{logical("int", "date"), "1", `"1970-01-02"`},
		{events, `{"id":7}`, `{"shop.Created":{"id":7}}`},
		{`"float"`, "3.141592653589793", "3.1415927"},
	} {
		s := mustParse(t, recordOf(`{"name":"a","type":`+c[0]+`,"default":`+c[1]+`}`))
		record, err := s.Encode(nil, []byte("{}"))
		if got, _ := s.Decode(record); err != nil || string(got) != `{"a":`+c[2]+`}` {
			t.Errorf("%s: got %s, %v, want %s", c[1], got, err, c[2])
		}
	}
	for _, field := range []string{`"string","default":null`, `"Order","default":{}`} {
		_, err := mustParse(t, fieldOf(field)).Encode(nil, []byte("{}"))
		wantError(t, field, err, "field a: the field is missing, and its default in the schema is unusable")
	}
}

func TestDecodeRefusesDamagedRecords(t *testing.T) {
	for _, c := range [][3]string{
		{`"int"`, "0200", "1 trailing bytes"},
		{`"int"`, "80", "field a: the record ends too early"},
		{`"int"`, "8080808010", "does not fit in a 32-bit"},
		{`"long"`, "ffffffffffffffffff7f", "more than 64 bits"},
		{`"boolean"`, "02", "not a boolean"},
		{`"string"`, "02ff", "not valid UTF-8"},
		{`"string"`, "01", "negative"},
		{colors, "04", "no symbol with the index 2"},
		{events, "01", "no branch with the index -1"},
		{counts, "0402610202610400", `a["a"]: the map has this key twice`},
		{ints, "01040200", "states a size of 2 bytes, but has 1"},
		{logical("int", "time-millis"), "01", "not a time of day"},
	} {
		_, err := mustParse(t, fieldOf(c[0])).Decode(unhex(t, c[1]))
		wantError(t, c[1], err, c[2])
	}
}

func TestDecodeReadsBlocksWithSizes(t *testing.T) {
	if got, err := mustParse(t, ints).Decode(unhex(t, "03040204020600")); err != nil || string(got) != "[1,2,3]" {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestSchemaOfOnlyBytesHasNoLength(t *testing.T) {
	s := mustParse(t, `"bytes"`)
	record, err := s.Encode([]byte("prefix"), []byte(`"YWJj"`))
	if text, _ := s.Decode([]byte("abc")); err != nil || string(record) != "prefixabc" || string(text) != `"YWJj"` {
		t.Errorf("got %q and %s, %v", record, text, err)
	}
}

// doubling returns a record that takes no space, and has 2^levels values.
func doubling(levels int) string {
	text := `{"type":"record","name":"L0","fields":[]}`
	for i := 1; i <= levels; i++ {
		text = fmt.Sprintf(`{"type":"record","name":"L%d","fields":[{"name":"a","type":%s,"default":{}},{"name":"b","type":"L%d","default":{}}]}`, i, text, i-1)
	}
	return text
}

func TestSmallRecordsCannotAllocateMuch(t *testing.T) {
	huge := binary.AppendVarint(nil, 1<<62)
	for _, c := range []struct {
		schema string
		record []byte
		want   string
	}{
		{`"string"`, huge, "ends too early"},
		{ints, huge, "limit of 1000000 values"},
		{nulls, append(binary.AppendVarint(nil, 900_000), 0), "expands to more than"},
		{doubling(50), nil, "expands to more than"},
		{fieldOf(`"Order"`), nil, "limit of 200 levels"},
		{fieldOf(chained), []byte(strings.Repeat("\x02", 1000)), "limit of 200 levels"},
		{fieldOf(amount), append(binary.AppendVarint(nil, 2000), make([]byte, 2000)...), "the limit is 1000"},
	} {
		s := mustParse(t, c.schema)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := s.Decode(c.record)
		runtime.ReadMemStats(&after)
		wantError(t, c.schema, err, c.want)
		if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 8<<20 {
			t.Errorf("%.50s: allocated %d bytes", c.schema, allocated)
		}
	}
	_, err := mustParse(t, doubling(50)).Encode(nil, []byte("{}"))
	wantError(t, "defaults", err, "limit of 1000000 values")
}

func TestNamesResolveAcrossNamespacesAndReferences(t *testing.T) {
	const common = `{"type":"record","name":"common.Money","fields":[{"name":"c","type":` + colors + `}]}`
	s := mustParse(t, recordOf(`{"name":"a","type":["common.Money","common.Color","Color"]}`), common, colors)
	if got, err := s.Decode([]byte{2, 0}); err != nil || string(got) != `{"a":{"common.Color":"RED"}}` {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestParseRefusesInvalidSchemas(t *testing.T) {
	for text, want := range map[string]string{
		fieldOf(`"Money"`):                       `field a: the type "Money" is not defined`,
		`["int",["long"]]`:                       "cannot contain a union",
		`["int","int"]`:                          `"int" twice`,
		`{"type":"array"}`:                       "a type is missing",
		`{"type":"fixed","name":"F"}`:            "needs a size",
		`{"type":"record","fields":[]}`:          "needs a name",
		"[" + colors + "," + colors + "]":        "defined twice",
		strings.Repeat(`{"type":`, 300):          "limit of 200 levels",
		strings.Replace(amount, "25", "2000", 1): "the limit is 1000",
	} {
		_, err := Parse(text)
		wantError(t, text, err, want)
	}
}
