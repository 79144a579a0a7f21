package segments

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// CompositesProperty lists the X12 elements that had a component separator when they were read as
// text, as in "CLM05,SV101", or is "none". In any other element, a program has added the separator.
const CompositesProperty = "edi.composite_elements"

// maxComposites is the number of names that fit in CompositesProperty.
const maxComposites = sdk.MaxStepPropertyBytes / len("CLM999,")

func (e *Encoder) noteComposite(name string, raw []byte, x *Syntax) {
	if e.standard.Type != Text || len(e.composites) == maxComposites {
		return
	}
	if x.Index(raw, x.Separators[Component]) >= 0 {
		e.composites[name] = true
	}
}

// Composites returns the value of [CompositesProperty], or "" for a standard that has escapes.
func (e *Encoder) Composites() string {
	if e.standard.Type != Text {
		return ""
	}
	return cmp.Or(strings.Join(slices.Sorted(maps.Keys(e.composites)), ","), "none")
}

// isCompositeText reports whether v is a whole element that was read with its component separators.
func (m *Message) isCompositeText(s *Segment, v value) bool {
	separator := m.Separators[Component]
	if m.Standard.Type != Text || m.ownComponent != separator {
		return false
	}
	if v.isComponent || !strings.Contains(v.text, separator) {
		return false
	}
	name := m.Standard.elementName(s.Tag, v.Element)
	return m.composites == "" || slices.Contains(strings.Split(m.composites, ","), name)
}

// escape returns a value as it is written.
func (m *Message) escape(s *Segment, v value, style Style) (_ string, err error) {
	switch {
	case v.isVerbatim:
		return v.text, nil
	case v.isNumber:
		return style.Escape(strings.Replace(v.text, ".", cmp.Or(m.Separators[Decimal], "."), 1))
	case !m.isCompositeText(s, v):
		return style.Escape(v.text)
	}
	components := strings.Split(v.text, m.ownComponent)
	for i, c := range components {
		if components[i], err = style.Escape(c); err != nil {
			return "", err
		}
	}
	return strings.Join(components, m.ownComponent), nil
}
