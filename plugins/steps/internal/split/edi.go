package split

import (
	"bufio"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/edi"
	"github.com/fairlead-io/fairlead/sdk"
)

// splitEDI reads the input twice, in step. Only a message's last segment shows whether it is a bad
// part, and the second reader avoids holding the message in memory until then.
func splitEDI(in *sdk.StepInput, w *parts, d *edi.Dialect) error {
	r, err := edi.NewReader(in.Content, d)
	if err != nil {
		return err
	}
	decoded, err := edi.Decode(io.NewSectionReader(in.Content, 0, in.Content.Size()))
	if err != nil {
		return err
	}
	// Blank out what an earlier extract step found in the first message.
	for _, name := range d.PropertyNames() {
		if in.Context[name] != "" {
			w.out.Set(name, "")
		}
	}
	content, offset := bufio.NewReader(decoded), int64(0)
	for w.err() == nil {
		m, err := r.Next()
		switch {
		case errors.Is(err, io.EOF) && w.count == 0:
			return noRecords("the interchange has no messages")
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		if _, err := io.CopyN(io.Discard, content, m.Start-offset); err != nil {
			return err
		}
		w.start(sdk.StepPart{Position: m.Position, ContentType: d.ContentType, Context: m.Properties}, m.Problem)
		w.write(m.Header)
		if _, err := io.CopyN(w.buffer, content, m.End-m.Start); err != nil {
			return err
		}
		w.write(m.Trailer)
		offset = m.End
	}
	return w.err()
}
