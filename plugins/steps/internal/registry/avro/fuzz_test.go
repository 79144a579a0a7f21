package avro

import (
	"bytes"
	"encoding/json/jsontext"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

// checkConversions checks that whatever is accepted in one direction has a stable round trip.
func checkConversions(t *testing.T, schema string, record, text []byte) {
	s, err := Parse(schema)
	if err != nil {
		return
	}
	if decoded, err := s.Decode(record); err == nil {
		if !jsontext.Value(decoded).IsValid() {
			t.Fatalf("%s: %x decodes to invalid JSON: %s", schema, record, decoded)
		}
		// Decoding is more lenient about a decimal's precision, the end of the day, and UUIDs.
		if _, err := s.Encode(nil, decoded); err != nil && !strings.Contains(schema, "logicalType") {
			t.Fatalf("%s: cannot encode %s: %v", schema, decoded, err)
		}
		checkEncoding(t, s, schema, decoded, decoded)
	}
	checkEncoding(t, s, schema, text, nil)
}

func checkEncoding(t *testing.T, s *Schema, schema string, text, want []byte) {
	record, err := s.Encode(nil, text)
	if err != nil {
		return
	}
	got, err := s.Decode(record)
	if err != nil && !strings.Contains(schema, "default") || want != nil && !bytes.Equal(got, want) {
		t.Fatalf("%s: %s became %s, %v", schema, text, got, err)
	}
}

func FuzzConversions(f *testing.F) {
	for _, c := range samples {
		f.Add(fieldOf(c[0]), unhex(f, c[1]), []byte(`{"a":`+c[2]+`}`))
	}
	f.Fuzz(checkConversions)
}

func TestMutatedSamples(t *testing.T) {
	random := tooltest.NewGenerator(t)
	for _, c := range samples {
		schema, record, text := fieldOf(c[0]), unhex(t, c[1]), []byte(`{"a":`+c[2]+`}`)
		for range 200 {
			checkConversions(t, schema, random.Mutate(record), random.Mutate(text))
			checkConversions(t, string(random.Mutate([]byte(schema))), record, text)
		}
	}
}
