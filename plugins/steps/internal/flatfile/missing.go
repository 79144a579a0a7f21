package flatfile

import (
	"fmt"
	"strings"
)

// isMissing reports whether an item has no value for the field. Empty text is a value, but it is
// not a number.
func (n *node) isMissing(it item) bool {
	zeroPadded := n.Pad == "0" && !n.plainPadding
	isNumber := n.Numeric() || n.summed || zeroPadded
	needsText := isNumber || n.NotBlank
	return it.null || needsText && strings.TrimSpace(it.text) == ""
}

// substitute returns the value to write if a field's own is missing, or false if it is required.
func (l *Layout) substitute(n *node) (value string, ok bool) {
	switch {
	case n.Default != nil:
		return *n.Default, true
	case n.min == 0, n.Name == "", n.total != nil && n.total.Optional:
		return "", true
	case len(n.Values) == 1:
		return n.Values[0], true
	}
	return "", l.file.OmitEmpty && !n.NotBlank
}

// note counts a field of a file that is being read, if its value is missing.
func (b Blanks) note(n *node, it item) {
	blankTotal := n.total != nil && n.total.Optional && it.text == ""
	blank := blankTotal || n.isMissing(it)
	if n.Name != "" && blank {
		b.Add(n.Name)
	}
}

// valueOf returns the value to write for a field.
func (w *writer) valueOf(n *node, it item) (string, error) {
	if !n.isMissing(it) {
		return it.text, nil
	}
	if !n.NotBlank && w.blanks.Take(n.Name) {
		return it.text, nil
	}
	value, ok := w.substitute(n)
	switch {
	case ok:
		return value, nil
	case n.NotBlank:
		return "", fmt.Errorf("%s is null or empty, but has not_blank; add its value to the document", n)
	case n.Pad == "0" || n.summed || n.Numeric() && n.Width > 0:
		return "", fmt.Errorf(`%s is null or empty; add its value to the document, or give the field a default in the layout (default: "" writes a blank)`, n)
	}
	return it.text, nil
}
