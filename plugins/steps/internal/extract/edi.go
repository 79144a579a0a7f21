package extract

import (
	"context"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/edi"
	"github.com/fairlead-io/fairlead/sdk"
)

// ediReader reads up to the end of the first message.
func (e *step) ediReader(d *edi.Dialect) (reader, error) {
	fields, err := compile(e, d.ParseField)
	return func(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput, values []value) error {
		r, err := edi.NewReader(in.Content, d)
		if err != nil {
			return err
		}
		seen := make([]bool, len(fields))
		r.Visit = func(s edi.Segment) {
			for i, f := range fields {
				if s.Tag == f.Tag && !seen[i] {
					text := s.Value(f)
					values[i], seen[i] = value{text, text != ""}, true
				}
			}
		}
		m, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		for name, text := range m.Properties {
			out.Set(name, text)
		}
		return nil
	}, err
}
