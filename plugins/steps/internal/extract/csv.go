package extract

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

// column identifies a column by its name or, if no column has that name, by its number from 1.
type column struct {
	name   string
	number int
}

func (e *step) csvReader() (reader, error) {
	var names []string
	columns, err := compile(e, func(source string) (column, error) {
		number, _ := strconv.Atoi(source)
		if number < 1 && !e.HasHeader() {
			return column{}, errors.New("must be a column number from 1, because header is false")
		}
		if number < 1 {
			names = append(names, source)
		}
		return column{strings.TrimSpace(source), number}, nil
	})
	return func(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput, values []value) error {
		r, err := csvfile.NewReader(in.Content, formats.Resolve(in, e.Format, e.Settings).Expecting(names))
		if err != nil {
			return err
		}
		formats.Declare(in, out, r.Format())
		record, err := r.Read()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		numbers := make([]int, len(columns))
		for i, c := range columns {
			if numbers[i], err = c.find(r.Header()); err != nil {
				return err
			}
			values[i] = cell(record, numbers[i])
		}
		return e.checkOtherRecords(r, numbers, values)
	}, err
}

func cell(record csvfile.Record, number int) value {
	if number < 1 || number > len(record.Fields) {
		return value{}
	}
	return value{record.Fields[number-1], true}
}

// checkOtherRecords refuses a file that the first record's values would misroute.
func (e *step) checkOtherRecords(r *csvfile.Reader, numbers []int, values []value) error {
	for !e.HeadOnly {
		record, err := r.Read()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil && !errors.As(err, new(*csvfile.FieldCountError)) {
			return err
		}
		for i, f := range e.fields {
			if v := cell(record, numbers[i]); v.found && values[i].found && v != values[i] {
				return sdk.At(record.Position(), fmt.Errorf("column %s differs from the first record, so %s has no single value"+
					"; put a split step first, or set head_only: true only if the value merely names the file", f.expression, f.property))
			}
		}
	}
	return nil
}

func (c column) find(header csvfile.Record) (number int, _ error) {
	var names []string
	for _, name := range header.Fields {
		names = append(names, strings.TrimSpace(name))
	}
	if number = text.IndexName(names, c.name) + 1; number == 0 {
		return c.number, nil
	}
	if i := slices.Index(names[number:], c.name); i >= 0 {
		return 0, sdk.At(header.Position(), fmt.Errorf("columns %d and %d are both named %q; select one by its number", number, number+i+1, c.name))
	}
	return number, nil
}
