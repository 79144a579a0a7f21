package extract

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/edi"
	"github.com/fairlead-io/fairlead/sdk"
)

// routingProperties say who sends what to whom. Control numbers and versions may differ within a file.
var routingProperties = []string{
	"edi.isa06", "edi.isa08", "edi.isa15", "edi.gs02", "edi.gs03", "edi.st01",
	"edi.unb2_1", "edi.unb3_1", "edi.unb11", "edi.ung2_1", "edi.ung3_1", "edi.unh2_1",
}

// ediReader takes the values of the first message.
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
		target := values
		var undecodable error
		r.Visit = func(s edi.Segment) {
			for i, f := range fields {
				if s.Tag == f.Tag && !seen[i] {
					text, err := s.Value(f)
					undecodable = cmp.Or(undecodable, err)
					target[i], seen[i] = value{text, text != ""}, true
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
		r.Lenient = true
		target = make([]value, len(fields))
		for !e.HeadOnly {
			clear(seen)
			clear(target)
			next, err := r.Next()
			if err != nil {
				break // checking the envelopes is up to split and convert
			}
			if name := e.ediDifference(m, next, values, target); name != "" {
				return sdk.At(next.Position, fmt.Errorf("%s differs from the first message, so it has no single value"+
					"; put a split step first, or set head_only: true only if the value merely names the file", name))
			}
		}
		return nil
	}, err
}

// ediDifference returns a property that two messages have with different values, or "".
func (e *step) ediDifference(first, next *edi.Message, firstValues, nextValues []value) string {
	for i, f := range e.fields {
		if firstValues[i].found && nextValues[i].found && firstValues[i] != nextValues[i] {
			return f.property
		}
	}
	for _, name := range routingProperties {
		a, b := first.Properties[name], next.Properties[name]
		if a != "" && b != "" && a != b {
			return name
		}
	}
	return ""
}
