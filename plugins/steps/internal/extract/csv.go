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
	columns, err := compile(e, func(source string) (column, error) {
		number, _ := strconv.Atoi(source)
		if number < 1 && !e.Header {
			return column{}, errors.New("must be a column number from 1, because header is false")
		}
		return column{strings.TrimSpace(source), number}, nil
	})
	return func(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput, values []value) error {
		r, err := csvfile.NewReader(in.Content, formats.Resolve(in, e.Format, e.Settings))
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
		for i, c := range columns {
			number, err := c.find(r.Header())
			if err != nil {
				return err
			}
			if number >= 1 && number <= len(record.Fields) {
				values[i] = value{record.Fields[number-1], true}
			}
		}
		return nil
	}, err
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
