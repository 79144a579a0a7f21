package flatfile

import (
	"cmp"
	"slices"
	"strings"
)

// bizTalk reports whether values follow the rules of BizTalk's flat-file components.
func (l *Layout) bizTalk() bool { return l.file.Dialect == "biztalk" }

func (n *node) unpad(cell string) string {
	switch {
	case !n.plainPadding:
		return n.Unpad(cell)
	case n.Align == "right":
		return strings.TrimLeft(cell, cmp.Or(n.Pad, " "))
	}
	return strings.TrimRight(cell, cmp.Or(n.Pad, " "))
}

// padPlainly pads text without regard for signs or empty values.
func (x *syntax) padPlainly(n *node, text string) string {
	pad := cmp.Or(n.Pad, " ")
	room := max(n.Width, n.MinWidth) - x.ruler.Width(text)
	padding := strings.Repeat(pad, max(room, 0)/x.ruler.Width(pad))
	if n.Align == "right" {
		return padding + text
	}
	return text + padding
}

// truncate removes the characters that do not fit, from the side that would have the padding.
func (x *syntax) truncate(n *node, text string) string {
	excess := x.ruler.Width(text) - n.Width
	if excess <= 0 {
		return text
	}
	if n.Align == "right" {
		removed, _ := x.ruler.Cut(text, excess)
		return text[len(removed):]
	}
	kept, width := x.ruler.Cut(text, n.Width)
	if characters := []rune(kept); width > n.Width {
		return string(characters[:len(characters)-1])
	}
	return kept
}

// fillsIn reports whether an empty value stands for the field's default, as in XML Schema.
func (l *Layout) fillsIn(n *node, value string) bool {
	return value == "" && n.Default != nil && l.bizTalk()
}

// dropsDelimiter reports whether a missing field leaves no empty slot, because a record follows it.
func (l *Layout) dropsDelimiter(n *node) bool {
	if !l.bizTalk() || n.kind != field || n.min > 0 || n.scope.Delimiter == "" {
		return false
	}
	after := n.parent.children[slices.Index(n.parent.children, n)+1:]
	return len(after) > 0 && after[0].kind == record
}

// takesFinalNewline reports whether the rest of the file is a line ending that counts toward a
// field's width. To BizTalk it is data, unless a postfix delimiter needs it.
func (x *syntax) takesFinalNewline(n *node, rest string) bool {
	if !x.bizTalk() || !isNewline(rest) {
		return false
	}
	for p := n.parent; p != nil; p = p.parent {
		if p.Order == postfix {
			return false
		}
	}
	// pad_short_lines has its own rule, and a short number may have lost digits.
	return !n.PadShortLines && !n.Numeric()
}
