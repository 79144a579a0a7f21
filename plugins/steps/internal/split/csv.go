package split

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/sdk"
)

func (p *step) splitCSV(in *sdk.StepInput, w *parts) error {
	r, err := csvfile.NewReader(in.Content, p.csvSettings)
	if err != nil {
		return err
	}
	for room := 0; w.err() == nil; room-- {
		record, err := r.Read()
		var bad *csvfile.FieldCountError
		var problem error
		switch {
		case errors.Is(err, io.EOF) && w.count == 0:
			return noRecords("the file has no records")
		case errors.Is(err, io.EOF):
			return nil
		case errors.As(err, &bad) && bad.Got < bad.Want && !bytes.HasSuffix(record.Raw, []byte("\n")):
			return sdk.At(record.Position(), fmt.Errorf("the last record has %d of %d fields and no line ending; the file may be truncated", bad.Got, bad.Want))
		case bad != nil:
			problem = bad
		case err != nil:
			return err
		}
		if room == 0 || problem != nil {
			w.start(sdk.StepPart{Position: record.Position(), ContentType: "text/csv; charset=utf-8"}, problem)
			if room = p.Size; problem != nil {
				room = 1 // a bad record is a part of its own
			}
			if p.RepeatHeader {
				w.write(r.Header().Raw)
			}
		}
		w.write(record.Raw)
	}
	return w.err()
}
