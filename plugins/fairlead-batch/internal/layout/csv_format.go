package layout

import (
	"bufio"
	"errors"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
)

// newCSVReader reads a message as a step has written it. If a step has only read the message, the
// batch's settings take precedence.
func newCSVReader(m message, s batchconfig.Settings) (*csvReader, error) {
	f, d := m.format, delimiter(s)[0]
	r := &csvReader{in: bufio.NewReader(text.NewReader(m, m.charset)), delimiter: d, output: d, hasHeader: wantsHeader(s)}
	switch {
	case f.Delimiter == "" || f.SkipLines > 0:
		r.guessed = s.Delimiter == ""
		return r, nil
	case len(f.Delimiter) > 1:
		return nil, fmt.Errorf("its delimiter %q is not ASCII; change it with a convert step", f.Delimiter)
	case f.Assumed && !f.Header && s.Header == nil && len(s.Columns) == 0:
		return nil, errors.New("a step has read it without a header; set header in the batch section")
	case !f.Assumed:
		r.hasHeader, r.names = f.Header, f.Columns
	}
	if !f.Assumed || s.Delimiter == "" {
		r.delimiter = f.Delimiter[0]
	}
	r.literal = f.Quoting == "none"
	return r, nil
}

func wantsHeader(s batchconfig.Settings) bool { return s.Header == nil || *s.Header }

// columns reads the message's header, if any, and returns the names for the batch's header.
func (r *csvReader) columns(s batchconfig.Settings) ([]string, error) {
	switch {
	case r.hasHeader && !wantsHeader(s) && len(s.Columns) == 0:
		return nil, errors.New("a step has written it with a header; remove header: false from the batch section, or change the step")
	case r.hasHeader:
		return r.header(s.Columns)
	case len(r.names) > 0 && wantsHeader(s), slices.ContainsFunc(r.names, func(name string) bool { return slices.Contains(s.Columns, name) }):
		return r.match(r.names, s.Columns)
	}
	return s.Columns, nil
}
