package split

import (
	"cmp"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/plugins/internal/hl7"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/hl7file"
	"github.com/fairlead-io/fairlead/sdk"
)

func (p *step) splitHL7(in *sdk.StepInput, w *parts) error {
	r, err := hl7file.NewReader(in.Content, p.charset)
	if err != nil {
		return err
	}
	r.Trailers = &p.policy
	p.passEncoding(in, w, r.Given)
	for w.err() == nil {
		m, err := r.Next()
		switch {
		case errors.Is(err, io.EOF) && w.count == 0:
			return noRecords("the file has no HL7 messages")
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		properties, err := m.Properties()
		w.start(sdk.StepPart{Position: m.Position, ContentType: hl7.ContentType, Context: properties}, cmp.Or(m.Problem, err))
		w.write(m.Content)
	}
	return w.err()
}
