package transform

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/jq"
	"github.com/fairlead-io/fairlead/sdk"
)

// layout describes one value of the output setting.
type layout struct {
	format, contentType, extension string
	start, separator, end, empty   string
}

var layouts = map[string]layout{
	"document": {"json", "application/json", ".json", "", "", "\n", ""},
	"lines":    {"json", "application/x-ndjson", ".jsonl", "", "\n", "\n", ""},
	"array":    {"json", "application/json", ".json", "[\n", ",\n", "\n]\n", "[]\n"},
	"text":     {"", "text/plain; charset=utf-8", ".txt", "", "\n", "\n", ""},
	"base64":   {"", "application/octet-stream", ".bin", "", "", "", ""},
}

var errNoOutput = errors.New("the program produced no output for this record; check its select conditions, and collect items with [.items[]], because .items[] yields nothing for an empty array")

// records runs the program on the records of one job, in a worker.
type records struct {
	job
	layout
	program  *jq.Program
	skip     bool
	watchdog *watchdog
	output   io.Writer
	// announce reports an error before the job ends.
	announce func(*recordError) error

	pending       []byte // output that has not been written yet
	counts, items sdk.RecordCounts
	note          string
	offset        json.Number // of the current record in its Kafka partition, if it has one
}

func (r *records) transformAll(content io.Reader) error {
	s, err := r.open(content)
	if err != nil {
		return err
	}
	r.program.SetMessage(r.Filename, r.Context)
	if err := r.program.SetRequest(r.Request); err != nil {
		return err
	}
	for r.Input != "document" || r.counts.In == 0 {
		t, err := s.NextSignificant()
		if errors.Is(err, io.EOF) || err == nil && t.Kind == jsonscan.Close {
			break
		} else if err != nil {
			return err
		}
		r.counts.In++
		if r.Input != "document" {
			r.watchdog.startRecord(r.counts.In)
		}
		record, err := r.program.Read(s, t)
		if err != nil {
			return err
		}
		r.noteOffset(record)
		if err := r.transform(record); err != nil {
			return r.locate(err, record)
		}
	}
	if r.counts.Out > 0 {
		r.pending = append(r.pending, r.end...)
	}
	return jq.ExpectEnd(s)
}

// open returns a scanner that is positioned before the first record.
func (r *records) open(content io.Reader) (*jsonscan.Scanner, error) {
	charset, err := formats.Charset(r.Encoding)
	if err != nil {
		return nil, err
	}
	s, err := jsonscan.New(content, charset)
	if err != nil {
		return nil, err
	}
	if s.Sequence = r.Input == "lines"; r.Input != "array" {
		return s, nil
	}
	t, err := s.NextSignificant()
	if err == nil && t.Raw[0] != '[' {
		err = fmt.Errorf("the JSON is %s, not an array; check input", t.TypeName())
	}
	return s, err
}

func (r *records) transform(record any) error {
	before := r.counts.Out
	r.items.In += itemsIn(record, r.Input)
	for result, err := range r.program.Run(record, int(r.counts.In)) {
		switch {
		case err != nil:
			return err
		case result == nil && record != nil:
			return errors.New("the program's result is null; check the spelling of its field names")
		case r.Output == "document" && r.counts.Out > 0:
			return errors.New("the program produced more than one result; collect them with [...], or set output to lines or array")
		case r.Output == "base64" && r.counts.Out > 0:
			return errors.New("output: base64 writes one file, but the program produced more than one result; put a split step first")
		}
		r.items.Out += itemsIn(result, r.Output)
		if err := r.write(result); err != nil {
			return err
		}
	}
	if r.counts.Out == before {
		if r.counts.Skipped++; !r.skip {
			return errNoOutput
		}
		r.items.Skipped += itemsIn(record, r.Input)
	}
	if note := r.program.Note(); note != "" && r.note == "" {
		r.note = strings.TrimPrefix(r.position(nil)+": "+note, ": ")
	}
	return nil
}

func itemsIn(v any, layout string) int64 {
	if items, isArray := v.([]any); isArray && layout == "document" {
		return int64(len(items))
	}
	return 1
}

func (r *records) write(result any) (err error) {
	if r.counts.Out++; r.counts.Out == 1 {
		r.pending = append(r.pending, r.start...)
	} else {
		r.pending = append(r.pending, r.separator...)
	}
	switch text, isString := result.(string); {
	case r.Output == "base64":
		r.pending, err = appendDecoded(r.pending, result)
	case r.Output != "text":
		r.pending, err = r.program.Append(r.pending, result)
	case !isString:
		err = errors.New("output: text needs strings as results; add tostring to the program")
	case !utf8.ValidString(text):
		err = jq.ErrNotText
	default:
		r.pending = append(r.pending, text...)
	}
	if err == nil && len(r.pending) >= chunkBytes/2 {
		_, err = r.output.Write(r.pending)
		r.pending = r.pending[:0]
	}
	return err
}

// appendDecoded ignores white space, because XML documents wrap and indent base64.
func appendDecoded(b []byte, result any) ([]byte, error) {
	text, ok := result.(string)
	if !ok {
		return nil, errors.New("output: base64 needs a string as the result; select the field with the encoded content")
	}
	text = strings.Join(strings.Fields(text), "")
	b, err := base64.RawStdEncoding.AppendDecode(b, []byte(strings.TrimRight(text, "=")))
	if err != nil {
		return nil, fmt.Errorf("%w of the result; select the field with the encoded content, without @base64d", err)
	}
	return b, nil
}
