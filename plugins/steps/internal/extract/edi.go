package extract

import (
	"cmp"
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
		charset, err := e.charsetOf(in, out)
		if err != nil {
			return err
		}
		r, err := edi.NewReader(in.Content, d, charset)
		if err != nil {
			return err
		}
		seen := make([]bool, len(fields))
		var undecodable error
		r.Visit = func(s edi.Segment) {
			for i, f := range fields {
				if s.Tag == f.Tag && !seen[i] {
					text, err := s.Value(f)
					undecodable = cmp.Or(undecodable, err)
					values[i], seen[i] = value{text, text != ""}, true
				}
			}
		}
		m, err := r.Next()
		if err = cmp.Or(undecodable, err); errors.Is(err, io.EOF) {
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
