package extract

import (
	"context"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/hl7file"
	"github.com/fairlead-io/fairlead/sdk"
)

// hl7Reader refuses several messages, which would all be routed by the first one's patient.
func (e *step) hl7Reader() (reader, error) {
	paths, err := compile(e, hl7file.ParsePath)
	return func(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput, values []value) error {
		charset, err := e.charsetOf(in, out)
		if err != nil {
			return err
		}
		r, err := hl7file.NewReader(in.Content, charset)
		if err != nil {
			return err
		}
		m, err := r.Next()
		switch {
		case errors.Is(err, io.EOF):
			return errors.New("the content has no HL7 message; check the format")
		case err != nil:
			return err
		case m.Problem != nil:
			return sdk.At(m.Position, m.Problem)
		}
		if next, err := r.Next(); err == nil {
			return sdk.At(next.Position, errors.New("the content has several HL7 messages; add a split step with format: hl7 before this step"))
		} else if !errors.Is(err, io.EOF) {
			return err
		}
		properties, err := m.Properties()
		if err != nil {
			return err
		}
		for name, text := range properties {
			out.Set(name, text)
		}
		for i, p := range paths {
			text, err := m.Value(p)
			if err != nil {
				return sdk.At(e.fields[i].expression, err)
			}
			values[i] = value{text, text != ""}
		}
		return nil
	}, err
}
