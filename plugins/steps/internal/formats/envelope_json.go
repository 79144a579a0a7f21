package formats

import (
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// JSONEnvelope is the [Envelope] of JSON. An object or array beside the path must be empty, or be
// ignored explicitly. Once any key is ignored explicitly, plain values must be too.
type JSONEnvelope struct {
	Ignored []string
	// Skipped counts the values beside the path. An array counts as its items.
	Skipped int64

	// names has the keys that are not ignored. lost is the first that may hold a record.
	names          []string
	lost, position string

	sibling   string
	isArray   bool
	itemDepth int // of the values in sibling, or 0 outside it
}

// Value notes a value outside the records, after m has been given it.
func (e *JSONEnvelope) Value(s *jsonscan.Scanner, m *jsonscan.Matcher, t *jsonscan.Token) {
	if t.Depth < e.itemDepth {
		e.itemDepth = 0
	}
	if name, isItem, ok := m.Sibling(s); ok {
		e.sibling, e.isArray, e.itemDepth = name, t.Raw[0] == '[', t.Depth+1
		if !e.isArray {
			e.Skipped++
			e.note(s, isItem || len(e.Ignored) > 0)
		}
	} else if e.itemDepth > 0 && t.Depth == e.itemDepth {
		if e.note(s, true); e.isArray {
			e.Skipped++
		}
	}
}

func (e *JSONEnvelope) note(s *jsonscan.Scanner, mayBeRecord bool) {
	if slices.Contains(e.Ignored, e.sibling) || slices.Contains(e.Ignored, "*") {
		return
	}
	if name := fmt.Sprintf("%.100q", e.sibling); len(e.names) < maxNames && !slices.Contains(e.names, name) {
		e.names = append(e.names, name)
	}
	if mayBeRecord && e.position == "" {
		e.lost, e.position = e.sibling, s.Position()
	}
}

// Err returns an error if a value so far may be a missed record.
func (e *JSONEnvelope) Err() error {
	if e.position == "" {
		return nil
	}
	err := lossError(fmt.Sprintf("the content of %.100q", e.lost), e.names)
	return sdk.At(e.position, fmt.Errorf("%w; otherwise check path, or combine the records with a transform step", err))
}
