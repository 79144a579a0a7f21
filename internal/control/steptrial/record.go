package steptrial

import (
	"encoding/json"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// mappingFailure is the place at which a transform step has failed.
type mappingFailure struct {
	input *Output
	// isLines means that the step reads JSON Lines. Otherwise the records are the items of an array.
	isLines bool
	// record is the number that the step's position starts with, or 0.
	record int
}

// mappingFailureOf returns nil unless a transform step has failed on an input.
func mappingFailureOf(input *Output, steps []config.Step) *mappingFailure {
	failure := input.failure
	if failure == nil || steps[failure.Number-1].Step != "transform" {
		return nil
	}
	f := &mappingFailure{input: input, isLines: readsLines(input, steps[failure.Number-1])}
	_, _ = fmt.Sscanf(failure.Within, "record %d", &f.record) // other positions leave it 0
	return f
}

// readsLines follows a step's input setting, or its documented default.
func readsLines(input *Output, step config.Step) bool {
	if layout, ok := step.With["input"].(string); ok {
		return layout == "lines"
	}
	contentType, _, _ := strings.Cut(strings.ToLower(input.ContentType), ";")
	return slices.Contains([]string{"application/x-ndjson", "application/ndjson", "application/jsonl"}, contentType) ||
		slices.Contains([]string{".jsonl", ".ndjson"}, strings.ToLower(path.Ext(input.Name)))
}

// FailedRecord returns the record that a transform step's error names, or "".
func (o *Output) FailedRecord() string {
	f := o.mapping
	if f == nil || f.record == 0 {
		return ""
	}
	record, err := f.readRecord()
	if err != nil { // the error itself is still reported
		return ""
	}
	return string(record)
}

func (f *mappingFailure) readRecord() (record json.RawMessage, err error) {
	content, err := f.input.Open()
	if err != nil {
		return nil, err
	}
	defer content.Close()
	decoder := json.NewDecoder(withoutBOM(content))
	if !f.isLines {
		_, err = decoder.Token() // the array's bracket
	}
	for i := 0; i < f.record && err == nil; i++ {
		err = decoder.Decode(&record)
	}
	return record, err
}

func withoutBOM(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}
