package convert

import (
	"errors"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
)

// errDropped ends the conversion of an input without records, before anything is written.
var errDropped = errors.New("the input has no records")

// checkEmpty returns nil if an input without records is to be converted.
func (s settings) checkEmpty(r reader) error {
	// Any line passes for a CSV header, unless fields names one of its columns.
	table, isCSV := r.(*csvReader)
	unverified := isCSV && table.records.Header().Raw != nil &&
		!slices.ContainsFunc(s.Fields, func(f field) bool { return slices.Contains(r.columns(), f.source()) })
	if unverified {
		if err := table.records.CheckEmpty(); err != nil {
			return err
		}
	}
	switch {
	case s.OnEmpty == "drop":
		return errDropped
	case s.OnEmpty == "keep":
	case unverified:
		return csvfile.ErrOnlyHeader
	case s.OnEmpty == "fail" || isCSV && len(s.Fields) == 0:
		return errors.New("the input has no records; if that is expected, set on_empty: keep")
	case isCSV && s.HasNames() && len(r.columns()) == 0:
		return errors.New("the input has no header and no records; if that is expected, set on_empty: keep")
	}
	return nil
}

// lazyWriter opens its target on the first write, so that the message can be dropped until then.
type lazyWriter struct {
	open   func() io.Writer
	target io.Writer
}

func (w *lazyWriter) Write(b []byte) (int, error) {
	if w.target == nil {
		w.target = w.open()
	}
	return w.target.Write(b)
}
