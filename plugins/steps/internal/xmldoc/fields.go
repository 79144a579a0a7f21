package xmldoc

import (
	"fmt"

	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// cursor follows a path through the tokens of one document.
type cursor struct {
	*messagetypes.Path
	depth, matched int
	siblings       []int // matching elements so far, by level
}

func newCursor(p *messagetypes.Path) *cursor {
	return &cursor{Path: p, siblings: make([]int, len(p.Elements)+1)}
}

// advance takes the next token, and reports whether it starts the path's last element.
func (c *cursor) advance(t *xmlscan.Token) bool {
	switch t.Kind {
	case xmlscan.End:
		c.depth--
		c.matched = min(c.matched, c.depth)
	case xmlscan.Start:
		level := c.depth
		c.depth++
		if level != c.matched || c.inside() || !c.Elements[level].Matches(t.Name.Space, t.Name.Local) {
			return false
		}
		c.siblings[level]++
		if want := c.Elements[level].Position; want == 0 || want == c.siblings[level] {
			c.matched++
			c.siblings[c.matched] = 0
			return c.inside()
		}
	}
	return false
}

// inside reports whether the path's last element is open.
func (c *cursor) inside() bool { return c.matched == len(c.Elements) }

// attribute returns the path's attribute in a start tag.
func (c *cursor) attribute(t *xmlscan.Token) (xmlscan.Attr, bool) {
	for _, a := range t.Attrs {
		if c.Attribute.Matches(a.Name.Space, a.Name.Local) {
			return a, true
		}
	}
	return xmlscan.Attr{}, false
}

// field is the state of one property's node in one document.
type field struct {
	*cursor
	property string
	value    []byte
	// found means that the first match has started, and reading that it has not ended.
	found, reading bool
	selfClosed     bool
}

type fields []*field

func fieldsOf(t messagetypes.Type) fields {
	all := make(fields, len(t.Fields))
	for i, f := range t.Fields {
		all[i] = &field{cursor: newCursor(f.Path), property: f.Property}
	}
	return all
}

// read takes the document's next token.
func (all fields) read(t *xmlscan.Token) error {
	for _, f := range all {
		switch starts := f.advance(t) && !f.found; {
		case starts && f.Attribute != nil:
			a, found := f.attribute(t)
			f.value, f.found = a.AppendValue(nil), found
		case starts:
			f.found, f.reading, f.selfClosed = true, true, isSelfClosed(t.Raw) && !isNil(t)
		case !f.inside():
			f.reading = false
		case f.reading && t.Kind == xmlscan.Text:
			f.value = t.AppendText(f.value)
		}
		if len(f.value) > sdk.MaxStepPropertyBytes {
			return fmt.Errorf("the value for %s exceeds the limit of %d KiB", f.property, sdk.MaxStepPropertyBytes>>10)
		}
	}
	return nil
}

// promote adds the values so far to properties. An empty element keeps an earlier value, so that
// assemble can fill it. As in BizTalk, only the form <a/> counts as an empty value.
func (all fields) promote(properties, earlier map[string]string) {
	for _, f := range all {
		if len(f.value) > 0 || f.found && f.Attribute != nil || f.selfClosed && properties[f.property]+earlier[f.property] == "" {
			properties[f.property] = string(f.value)
		}
	}
}
