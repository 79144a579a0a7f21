package split

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

func (p *step) splitJSON(in *sdk.StepInput, w *parts) error {
	w.out.SetFormat(formats.UTF8("json"))
	s, err := jsonscan.New(in.Content, p.charset)
	matcher, found := jsonscan.Matcher{Path: p.jsonPath}, false
	envelope := formats.JSONEnvelope{Ignored: p.IgnoreElements}
	for err == nil {
		var t *jsonscan.Token
		if t, err = s.Next(); err != nil || t.Kind != jsonscan.Value {
			continue
		}
		var selected bool
		selected, err = matcher.Match(s)
		if envelope.Value(s, &matcher, t); selected {
			found, err = true, p.splitArray(s, t, w)
		}
	}
	w.skip(envelope.Skipped)
	switch {
	case !errors.Is(err, io.EOF):
		return err
	case !found:
		return fmt.Errorf("the document has no value at %s; check path", p.Path)
	case envelope.Err() != nil:
		return envelope.Err()
	case w.count == 0:
		return noRecords("the array is empty")
	}
	return nil
}

// splitArray copies the items of the array that starts with t.
func (p *step) splitArray(s *jsonscan.Scanner, t *jsonscan.Token, w *parts) (err error) {
	if t.Raw[0] == 'n' && len(p.jsonPath) > 0 { // many encoders write an empty list as null
		return nil
	}
	if t.Raw[0] != '[' {
		return sdk.At(s.Position(), fmt.Errorf(
			"%s is %s; set path to an array, or use format: lines for JSON Lines", cmp.Or(p.Path, "the document"), t.TypeName()))
	}
	for itemDepth := t.Depth + 1; w.err() == nil; {
		if t, err = s.Next(); err != nil || t.Depth < itemDepth {
			return err
		}
		if t.Depth == itemDepth && t.Kind == jsonscan.Value {
			w.start(sdk.StepPart{Position: s.Position(), ContentType: "application/json"}, nil)
		}
		if t.Depth > itemDepth || t.Kind != jsonscan.Filler {
			w.write(t.Raw)
		}
	}
	return w.err()
}
