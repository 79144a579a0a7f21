// Package convert provides the step that converts CSV and fixed-width files to and from JSON and
// XML.
//
// Every format is read as a table, one record at a time. A plan maps the input's columns to the
// output's. Only document.go (between JSON and XML), flat.go (with a layout) and edi.go (X12, EDIFACT
// and HL7) keep the nesting.
package convert

import (
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/flatfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/trailers"
	"github.com/fairlead-io/fairlead/sdk"
)

// Step returns the convert step.
func Step() sdk.StepType {
	info := sdk.StepInfo{Name: "convert", Summary: "Converts CSV, flat files, X12, EDIFACT and HL7 to and from JSON and XML, and between JSON and XML.", Pure: true}
	info.Context = []string{
		messagetypes.SourceEncoding, flatfile.BlanksProperty,
		segments.CharsetsProperty, segments.CompositesProperty, trailers.Property, itemcontext.UndeclaredRepeats,
	}
	return sdk.NewStep(info, openStep)
}

func openStep(_ context.Context, s settings, env sdk.StepEnv) (sdk.Step, error) {
	if s.standard() != nil {
		return ediStep{s, &trailers.Notices{Log: env.Log}}, nil
	}
	if s.uses("flat") {
		return s.newFlatStep(env.Files)
	}
	s.widthCharset = s.inputCharset()
	var err error
	if s.schemas, err = s.loadSchemas(env.Files); err != nil {
		return nil, err
	}
	return sdk.StepFunc(s.process), nil
}

// reader reads the records of one message.
type reader interface {
	// columns returns the names of the values in a record. Fillers have no name.
	columns() []string
	// next returns a record, which is valid until the next call, or io.EOF.
	next() ([]value, error)
	// position returns the position of the last record.
	position() string
}

// skipper is a reader that leaves out parts of its input, such as titles and blank rows.
type skipper interface{ skipped() int64 }

// summary describes a finished conversion.
type summary struct {
	columns []column
	counts  sdk.RecordCounts
}

// formatter appends the pieces of the output to a buffer.
type formatter interface {
	begin(b []byte) []byte
	record(b []byte, values []value) ([]byte, error)
	end(b []byte) ([]byte, error)
}

func (s settings) process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	charset, err := text.Lookup(s.OutputEncoding)
	if err != nil {
		return err
	}
	if s.LineEndings == "crlf" {
		charset = charset.StandardNewline() // CRLF in EBCDIC is 0x0D 0x25
	}
	keepsBytes := formats.PreservesBytes(in, s.Encoding, charset)
	if keepsBytes {
		s.Encoding = charset.Name() + text.UncheckedSuffix
	} else {
		s.Encoding = formats.Encoding(in, s.Encoding)
	}
	if _, err := text.Lookup(s.Encoding); err != nil { // the name may come from another plugin
		return err
	}
	s.fromSheet = in.Context[csvfile.SheetProperty] != ""
	csvfile.ClearRows(in, out)
	if s.Settings = s.WithFormat(s.From, in.Format).WithRows(in); s.From == "csv" && !s.HasNames() {
		s.Header = new(false) // the output does not get a header of invented names
	}
	extension, contentType := s.outputType(charset)
	if in.Name != "" && !s.KeepName {
		out.Rename(withExtension(in.Name, extension))
	}
	target := &lazyWriter{open: func() io.Writer { return out.Replace(contentType) }}
	s.blanks = s.blanksOf(in)
	result, err := s.convertWithinBudget(ctx, target, in.Content, charset)
	if s.From == "fixed" {
		s.blanks.Save(in, out)
	}
	if out.Count(result.counts); errors.Is(err, errDropped) {
		out.Drop(err.Error())
		return nil
	} else if err != nil {
		return err
	}
	format := sdk.Format{Type: s.To, Encoding: charset.Name(), Assumed: keepsBytes}
	if s.To == "csv" {
		s.describeCSV(&format, result.columns)
	}
	out.SetFormat(format)
	_, err = target.Write(nil) // empty output also replaces the content
	return err
}

// blanksOf returns the blank fields that an earlier step found. Reading another file starts over.
func (s settings) blanksOf(in *sdk.StepInput) flatfile.Blanks {
	if s.From == "flat" || s.From == "fixed" {
		return flatfile.Blanks{}
	}
	return flatfile.BlanksOf(in)
}

func (s settings) convert(target io.Writer, content *io.SectionReader, charset *text.Charset) (result summary, _ error) {
	if s.isDocument() {
		return s.convertDocument(target, content, charset)
	}
	r, err := s.newReader(content)
	if err != nil {
		return result, err
	}
	if result.columns, err = s.plan(r.columns()); err != nil {
		return result, err
	}
	result.counts.Out, err = s.write(target, r, result.columns, charset)
	if r, ok := r.(skipper); ok {
		result.counts.Skipped = r.skipped()
	}
	result.counts.In = result.counts.Out + result.counts.Skipped
	return result, err
}

// write writes all records and returns their number.
func (s settings) write(target io.Writer, r reader, columns []column, charset *text.Charset) (n int64, _ error) {
	f, err := s.newFormatter(columns, charset)
	if err != nil {
		return 0, err
	}
	record, readErr := r.next()
	if errors.Is(readErr, io.EOF) {
		if err := s.checkEmpty(r); err != nil {
			return 0, err
		}
	}
	w, buffer := text.NewWriter(target, charset, s.BOM), f.begin(nil)
	if _, err := w.Write(buffer); err != nil {
		return 0, err
	}
	for values := make([]value, len(columns)); readErr == nil; record, readErr = r.next() {
		if err = s.project(values, columns, record); err == nil {
			buffer, err = f.record(buffer[:0], values)
		}
		if err == nil {
			_, err = w.Write(buffer)
		}
		if err != nil {
			return n, sdk.At(r.position(), err)
		}
		n++
	}
	if !errors.Is(readErr, io.EOF) {
		return n, readErr
	}
	if buffer, err = f.end(buffer[:0]); err != nil {
		return n, err
	}
	if _, err := w.Write(buffer); err != nil {
		return n, err
	}
	return n, w.Close()
}

func (s settings) newReader(content *io.SectionReader) (reader, error) {
	switch s.From {
	case "csv":
		return s.newCSVReader(content)
	case "fixed":
		return s.newFixedReader(content)
	case "json":
		return s.newTreeReader(content, s.newJSONReader)
	}
	return s.newTreeReader(content, s.newXMLReader)
}

func (s settings) newFormatter(columns []column, charset *text.Charset) (formatter, error) {
	switch s.To {
	case "csv":
		return s.newCSVFormatter(columns)
	case "fixed":
		return s.newFixedFormatter(columns, charset)
	case "json":
		return s.newJSONFormatter(columns), nil
	}
	return s.newXMLFormatter(columns, charset)
}

func (s settings) outputType(charset *text.Charset) (extension, contentType string) {
	parameter := "; charset=" + strings.ToLower(charset.DeclaredName(s.BOM))
	switch {
	case s.To == "csv":
		return ".csv", "text/csv" + parameter
	case s.To == "fixed", s.To == "flat":
		return ".txt", "text/plain" + parameter
	case s.To == "xml":
		return ".xml", "application/xml"
	case s.JSONStyle == "lines":
		return ".jsonl", "application/x-ndjson"
	}
	return ".json", "application/json"
}

// formatExtensions are replaced. Other extensions stay, because they may be all that distinguishes
// two files, as in PAY.001 and PAY.002.
var formatExtensions = []string{".csv", ".tsv", ".txt", ".dat", ".json", ".jsonl", ".ndjson", ".xml"}

func withExtension(name, extension string) string {
	if old := path.Ext(name); slices.Contains(formatExtensions, strings.ToLower(old)) {
		name = strings.TrimSuffix(name, old)
	}
	return name + extension
}
