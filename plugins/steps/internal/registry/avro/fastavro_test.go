package avro

import (
	"bytes"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/pythonenv"
	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

func TestRandomRecordsAgreeWithFastavro(t *testing.T) {
	if testing.Short() {
		t.Skip("needs fastavro")
	}
	python := pythonenv.Confluent(t)
	seeds := []uint64{tooltest.NewGenerator(t).Uint64()}
	if more := testsize.NewSeeds(); more != nil {
		seeds = append(seeds, more.Uint64())
	}
	for _, seed := range seeds {
		const script, count = "testdata/random_records.py", "3000"
		t.Logf("cases: %s write %d %s", script, seed, count)
		var results bytes.Buffer
		for line := range bytes.Lines(tooltest.Run(t, "", nil, python, script, "write", fmt.Sprint(seed), count)) {
			var c struct {
				Schema, JSON string
				Record       []byte
			}
			if err := json.Unmarshal(line, &c); err != nil {
				t.Fatal(err)
			}
			s := mustParse(t, c.Schema)
			decoded, err := s.Decode(c.Record)
			if err != nil {
				t.Fatalf("decode %s: %v", line, err)
			}
			if c.Record, err = s.Encode(nil, []byte(c.JSON)); err != nil {
				t.Fatalf("encode %s: %v", line, err)
			}
			c.JSON = string(decoded)
			json.NewEncoder(&results).Encode(c)
		}
		tooltest.Run(t, "", results.Bytes(), python, script, "check", fmt.Sprint(seed), count)
	}
}
