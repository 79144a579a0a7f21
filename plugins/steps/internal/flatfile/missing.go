package flatfile

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// BlanksProperty lists the required fields that were blank in the file that a message was read
// from. In JSON and XML they look like missing values, but they may be written as they were.
const BlanksProperty = "flat.blank_fields"

// anyField replaces a list of fields that is too long for a property.
const anyField = "*"

// Blanks is a set of field paths. Reading a file adds to it, and writing one consults it.
type Blanks map[string]bool

// BlanksOf returns the fields in a message's [BlanksProperty].
func BlanksOf(in *sdk.StepInput) Blanks {
	b := Blanks{}
	for path := range strings.FieldsFuncSeq(in.Context[BlanksProperty], func(r rune) bool { return r == ',' }) {
		b[path] = true
	}
	return b
}

// Add adds a field, unless the set is nil.
func (b Blanks) Add(path string) {
	if b != nil {
		b[path] = true
	}
}

// Has reports whether a field may stay blank.
func (b Blanks) Has(path string) bool { return b[path] || b[anyField] }

// HasName is like Has for a field of that name in any record.
func (b Blanks) HasName(name string) bool {
	for path := range b {
		if strings.HasSuffix(path, "."+name) {
			return true
		}
	}
	return b.Has(name)
}

// Save sets a message's [BlanksProperty], unless it is unchanged.
func (b Blanks) Save(in *sdk.StepInput, out *sdk.StepOutput) {
	list := strings.Join(slices.Sorted(maps.Keys(b)), ",")
	if len(list) > sdk.MaxStepPropertyBytes {
		list = anyField
	}
	if list != in.Context[BlanksProperty] {
		out.Set(BlanksProperty, list)
	}
}

// isMissing reports whether an item has no value for the field. Empty text is a value, but it is
// not a number.
func (n *node) isMissing(it item) bool {
	needsText := n.Numeric() || n.summed || n.NotBlank
	return it.null || needsText && strings.TrimSpace(it.text) == ""
}

// substitute returns the value to write if a field's own is missing, or false if it is required.
func (l *Layout) substitute(n *node) (value string, ok bool) {
	switch {
	case n.total != nil && l.top.contains(n.total.scope):
		return "", true // the total is computed
	case n.Default != nil:
		return *n.Default, true
	case n.min == 0, n.Name == "", n.total != nil && n.total.Optional:
		return "", true
	case len(n.Values) == 1:
		return n.Values[0], true
	}
	return "", l.file.OmitEmpty && !n.NotBlank
}

// noteBlank records a blank field of a file, if the writer would reject or replace its item.
func (l *Layout) noteBlank(blanks Blanks, n *node, it item) {
	if !n.isMissing(it) {
		return
	}
	if value, ok := l.substitute(n); !ok || value != "" {
		blanks.Add(n.path)
	}
}

// valueOf returns the value to write for a field.
func (w *writer) valueOf(n *node, it item) (string, error) {
	mayStayBlank := w.blanks.Has(n.path) && !n.NotBlank
	if !n.isMissing(it) || mayStayBlank {
		return it.text, nil
	}
	value, ok := w.substitute(n)
	if !ok {
		return "", fmt.Errorf(`%s is null or empty; add its value to the document, or give the field a default in the layout (default: "" writes a blank)`, n)
	}
	return value, nil
}
