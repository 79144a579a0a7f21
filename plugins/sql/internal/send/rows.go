package send

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

const utf8BOM = "\xef\xbb\xbf"

// contentError means that the message does not fit the port's settings.
type contentError struct{ error }

func (e contentError) Unwrap() error { return e.error }

// rowError is the failure of one element of rows.
type rowError struct{ error }

func (e rowError) Unwrap() error { return e.error }

// inRow adds a row's number to an error that has none yet.
func inRow(number int, err error) error {
	if _, numbered := errors.AsType[rowError](err); err == nil || number == 0 || numbered {
		return err
	}
	return rowError{fmt.Errorf("row %d: %w", number, err)}
}

// boundRow is the statement for one row. number is 0 if the row is the whole message.
type boundRow struct {
	number int
	query  string
	args   []any
}

// eachRow calls run for each row of a message's content. It reads one row at a time.
func (p *plan) eachRow(m *sdk.Message, content io.Reader, run func(boundRow) error) error {
	count := 0
	bindAndRun := func(r row) error {
		query, args, err := p.statement.Bind(func(name string) (database.Value, error) { return p.parameters[name].typedValue(r) })
		if err != nil {
			return contentError{err}
		}
		return run(boundRow{count, query, args})
	}
	if p.rows == nil {
		r, err := p.wholeRow(m, content)
		if err != nil {
			return err
		}
		return bindAndRun(r)
	}
	return readArray(content, p.rows, func(s *jsonscan.Scanner) error {
		count++
		fields, err := p.readFields(s)
		if err == nil {
			err = bindAndRun(row{message: m, fields: fields})
		}
		return inRow(count, err)
	})
}

func (p *plan) wholeRow(m *sdk.Message, content io.Reader) (r row, err error) {
	if r.message = m; !p.readsBody && len(p.fields) == 0 {
		return r, nil
	}
	if size := m.Body().Size; size > p.maxRowSize {
		return r, contentError{fmt.Errorf("the body has %d bytes, but max_row_size is %d; increase it, or set rows for a JSON array", size, p.maxRowSize)}
	}
	if r.body, err = io.ReadAll(content); err != nil || len(p.fields) == 0 {
		return r, err
	}
	if len(r.body) == 0 {
		return r, contentError{errors.New("the body is empty, so it has no fields to bind; to skip such messages, such as Kafka tombstones, add a filter step")}
	}
	err = eachValue(bytes.NewReader(r.body), func(s *jsonscan.Scanner, _ *jsonscan.Token) (err error) {
		r.fields, err = p.readFields(s)
		return err
	})
	return r, err
}

// readFields consumes the scanner's current value, and returns the JSON at each of p.fields.
func (p *plan) readFields(s *jsonscan.Scanner) ([][]byte, error) {
	fields, err := s.ReadValues(p.fields, p.maxRowSize)
	switch {
	case err == nil:
		return fields, nil
	case errors.Is(err, jsonscan.ErrTooLarge):
		return nil, contentError{fmt.Errorf("the row is larger than max_row_size (%d); increase it", p.maxRowSize)}
	case errors.Is(err, jsonscan.ErrArray):
		return nil, contentError{fmt.Errorf("%w; set rows to run the statement for each element", err)}
	}
	return nil, notJSON(err)
}

// notJSON describes an error of the scanner.
func notJSON(err error) error {
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return err
	}
	// The cause is not wrapped, because an EOF would pass for a lost connection.
	return contentError{fmt.Errorf("the body is not valid JSON (%v); correct it, add a convert or charset step, or bind properties or the body under parameters", err)}
}

// eachValue calls visit at the start of each value that it has not consumed. It reads the whole
// document, so that a truncated one is an error.
func eachValue(content io.Reader, visit func(*jsonscan.Scanner, *jsonscan.Token) error) error {
	s, err := jsonscan.New(content, nil)
	if err != nil {
		return notJSON(err)
	}
	for {
		switch t, err := s.Next(); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return notJSON(err)
		case t.Kind == jsonscan.Value:
			if err := visit(s, t); err != nil {
				return err
			}
		}
	}
}

// readArray calls consume at the start of each element of the array at path.
func readArray(content io.Reader, path jsonscan.Path, consume func(*jsonscan.Scanner) error) error {
	array := jsonscan.Matcher{Path: path}
	found, inside := false, false
	err := eachValue(content, func(s *jsonscan.Scanner, t *jsonscan.Token) error {
		if inside && t.Depth > len(path) {
			return consume(s)
		}
		matches, err := array.Match(s)
		if err != nil {
			return notJSON(err)
		}
		inside = matches && t.Raw[0] == '['
		found = found || inside
		return nil
	})
	if err == nil && !found {
		return contentError{fmt.Errorf("the body has no array at %s; correct the message or the port's rows", path.Rooted())}
	}
	return err
}
