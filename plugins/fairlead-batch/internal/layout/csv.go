package layout

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
)

const (
	maxHeaderBytes = 16 << 10
	maxRecordBytes = 4 << 20
)

func delimiter(s batchconfig.Settings) string {
	if s.Delimiter == "tab" {
		return "\t"
	}
	return cmp.Or(s.Delimiter, ",")
}

// convertCSV copies the records as they were written, because consumers may tell "" from an empty field.
func convertCSV(w *bufio.Writer, r message, s batchconfig.Settings) (e batchstore.Envelope, err error) {
	in, err := newCSVReader(r, s)
	if err != nil {
		return e, err
	}
	columns, err := in.columns(s)
	if err != nil {
		return e, err
	}
	width, rows := len(columns), 0
	for err = in.next(maxRecordBytes); err == nil; err = in.next(maxRecordBytes) {
		if len(in.raw) == 0 && width != 1 { // with one column, a blank line is an empty value
			continue
		}
		if width = cmp.Or(width, len(in.ends)); len(in.ends) != width {
			return e, fmt.Errorf("record %d has %d fields, want %d; check the message, and that the delimiter is %q", in.record, len(in.ends), width, in.delimiter)
		}
		rows++
		if _, err := w.Write(append(in.arranged(), newline(s)...)); err != nil {
			return e, err
		}
	}
	if errors.Is(err, io.EOF) && rows == 0 && in.hasHeader && len(s.Columns) == 0 {
		return e, errors.New("its only line could be a header or data; set columns, or header: false if messages have no header")
	}
	if len(columns) > 0 {
		e.Prefix = headerOf(columns, delimiter(s)) + newline(s)
	}
	return e, unlessEOF(err)
}

func quote(value string) string { return `"` + strings.ReplaceAll(value, `"`, `""`) + `"` }

func headerOf(columns []string, delimiter string) string {
	fields := slices.Clone(columns)
	for i, name := range fields {
		if name == "" || strings.ContainsAny(name, delimiter+"\"\r\n") {
			fields[i] = quote(name)
		}
	}
	return strings.Join(fields, delimiter)
}

// csvReader finds the boundaries of records and fields.
type csvReader struct {
	in        *bufio.Reader
	delimiter byte
	output    byte // the batch's delimiter
	literal   bool // quotation marks are ordinary characters
	hasHeader bool
	guessed   bool     // neither a step nor a setting gave the delimiter
	names     []string // of the columns of a message without a header, if known

	record int
	raw    []byte // without the line ending
	ends   []int  // of the fields in raw
	order  []int  // the field for each of the batch's columns; nil if they are in order
}

func (r *csvReader) field(i int) []byte {
	if i == 0 {
		return r.raw[:r.ends[0]]
	}
	return r.raw[r.ends[i-1]+1 : r.ends[i]]
}

// arranged returns the record with the batch's column order and delimiter.
func (r *csvReader) arranged() (record []byte) {
	if r.order == nil && r.delimiter == r.output && !r.literal {
		return r.raw
	}
	for i := range r.ends {
		if r.order != nil {
			i = r.order[i]
		}
		field := r.field(i)
		if quoted := !r.literal && bytes.HasPrefix(field, []byte(`"`)); !quoted && bytes.ContainsAny(field, string(r.output)+`"`) {
			field = []byte(quote(string(field)))
		}
		record = append(append(record, field...), r.output)
	}
	return record[:len(record)-1]
}

// header returns the batch's column names. Unless want is empty, the message must have those, in any order.
func (r *csvReader) header(want []string) (columns []string, err error) {
	for err == nil && len(r.raw) == 0 {
		err = r.next(maxHeaderBytes)
	}
	if errors.Is(err, io.EOF) {
		return nil, errors.New("it is empty, so it has no header")
	} else if err != nil {
		return nil, err
	}
	for i := range r.ends {
		field := r.field(i)
		if !r.literal && bytes.HasPrefix(field, []byte(`"`)) {
			field = bytes.ReplaceAll(field[1:len(field)-1], []byte(`""`), []byte(`"`))
		}
		columns = append(columns, string(field))
	}
	if i := bytes.IndexAny(r.raw, ";\t|"); i >= 0 && r.guessed && len(columns) == 1 && r.raw[0] != '"' {
		return nil, fmt.Errorf("its header contains %q and no comma; set delimiter in the batch section", r.raw[i])
	}
	return r.match(columns, want)
}

// match maps the message's columns to the wanted ones, and returns those of the batch.
func (r *csvReader) match(columns, want []string) ([]string, error) {
	if len(want) == 0 || slices.Equal(columns, want) {
		return columns, nil
	}
	for _, name := range want {
		if i := text.IndexName(columns, name); i >= 0 && !slices.Contains(r.order, i) {
			r.order = append(r.order, i)
		}
	}
	if len(r.order) != len(want) || len(columns) != len(want) { // the line may be data, so the error omits it
		return nil, fmt.Errorf("its header does not match the batch's columns, which are %s", headerOf(want, string(r.delimiter)))
	}
	return want, nil
}

// next reads a record, or returns io.EOF.
func (r *csvReader) next(limit int) error {
	r.record, r.raw, r.ends = r.record+1, r.raw[:0], r.ends[:0]
	start, quoted, inside := 0, false, false
	for len(r.raw) <= limit {
		c, err := r.in.ReadByte()
		switch {
		case err != nil && (!errors.Is(err, io.EOF) || len(r.raw) == 0):
			return err
		case err != nil && inside:
			return fmt.Errorf("record %d has a quotation mark that is never closed", r.record)
		case err != nil || !inside && (endsLine(c, r.in) || c == '\r'):
			r.ends = append(r.ends, len(r.raw))
			return nil
		case c == '"' && !r.literal && (quoted || len(r.raw) == start):
			quoted, inside = true, !inside
		case inside:
		case c == r.delimiter:
			r.ends, start, quoted = append(r.ends, len(r.raw)), len(r.raw)+1, false
		case quoted:
			return fmt.Errorf("record %d has text after a closing quotation mark; check the message, and that the delimiter is %q", r.record, r.delimiter)
		}
		r.raw = append(r.raw, c)
	}
	return fmt.Errorf("record %d exceeds %d bytes", r.record, limit)
}
