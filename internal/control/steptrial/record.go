package steptrial

import (
	"bufio"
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

// Values of a transform step's input setting.
const (
	inputDocument = "document"
	inputLines    = "lines"
)

// mappingFailure is the place at which a transform step has failed.
type mappingFailure struct {
	input  *Output
	layout string
	// record is the number that the step's position starts with, or 0.
	record int
}

// mappingFailureOf returns nil unless a transform step has failed on an input.
func mappingFailureOf(input *Output, steps []config.Step) *mappingFailure {
	failure := input.failure
	if failure == nil || steps[failure.Number-1].Step != "transform" {
		return nil
	}
	f := &mappingFailure{input: input, layout: layoutOf(input, steps[failure.Number-1])}
	_, _ = fmt.Sscanf(failure.Within, "record %d", &f.record) // other positions leave it 0
	return f
}

// layoutOf returns a step's input setting, or its documented default.
func layoutOf(input *Output, step config.Step) string {
	if layout, ok := step.With["input"].(string); ok {
		return layout
	}
	contentType, _, _ := strings.Cut(strings.ToLower(input.ContentType), ";")
	if slices.Contains([]string{"application/x-ndjson", "application/ndjson", "application/jsonl"}, contentType) ||
		slices.Contains([]string{".jsonl", ".ndjson"}, strings.ToLower(path.Ext(input.Name))) {
		return inputLines
	}
	return inputDocument
}

// FailedRecord returns the record that a transform step's error names, or "".
func (o *Output) FailedRecord() string {
	f := o.mapping
	if f == nil || f.record == 0 {
		return ""
	}
	record, _, err := f.readRecord()
	if err != nil { // the error itself is still reported
		return ""
	}
	return string(record)
}

// readRecord returns the failed record and its offset.
func (f *mappingFailure) readRecord() (record json.RawMessage, offset int64, err error) {
	content, err := f.input.Open()
	if err != nil {
		return nil, 0, err
	}
	defer content.Close()
	decoder := json.NewDecoder(withoutBOM(content))
	if f.layout != inputLines {
		_, err = decoder.Token() // the array's bracket
	}
	for i := 0; i < f.record && err == nil; i++ {
		err = decoder.Decode(&record)
	}
	return record, decoder.InputOffset() - int64(len(record)), err
}

// start returns the line and column of the value that the program was given.
func (f *mappingFailure) start() (position string, err error) {
	var offset int64
	if f.layout != inputDocument {
		if _, offset, err = f.readRecord(); err != nil {
			return "", err
		}
	}
	content, err := f.input.Open()
	if err != nil {
		return "", err
	}
	defer content.Close()
	text := bufio.NewReader(withoutBOM(content))
	for line, column := 1, 1; ; column++ {
		r, size, err := text.ReadRune()
		if err != nil {
			return "", err
		}
		if offset <= 0 && r > ' ' {
			return fmt.Sprintf("line %d, column %d", line, column), nil
		}
		offset -= int64(size)
		if r == '\n' {
			line, column = line+1, 0
		}
	}
}

func withoutBOM(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}
