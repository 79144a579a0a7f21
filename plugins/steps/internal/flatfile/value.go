package flatfile

import (
	"errors"
	"fmt"
	"strings"
)

func (n *node) isText() bool { return n.Type == "" || n.Type == "string" }

// problem completes an error that continues a sentence about the field.
func (n *node) problem(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %w", n, err)
}

// parse is like Parse, but also checks the sign.
func (n *node) parse(text, separator string) (string, error) {
	value, err := n.Parse(text, separator)
	if err == nil && n.Unsigned && strings.HasPrefix(value, "-") {
		return "", errors.New("must not be negative; correct the value")
	}
	return value, err
}

// decode converts a field's text in the file to its value in JSON or XML.
func (l *Layout) decode(n *node, text string) (string, error) {
	if l.fillsIn(n, text) {
		return *n.Default, nil
	}
	if n.isText() {
		return text, nil
	}
	if text = strings.TrimSpace(text); text == "" {
		return "", nil
	}
	if n.IsTime() {
		value, err := n.times.Parse(text)
		return value, n.problem(err)
	}
	value, err := n.parse(text, l.separator())
	return value, n.problem(err)
}

// encode is the reverse of decode.
func (l *Layout) encode(n *node, value string) (string, error) {
	if l.fillsIn(n, value) {
		value = *n.Default
	}
	if n.isText() {
		return value, nil
	}
	if value = strings.TrimSpace(value); value == "" {
		return "", nil
	}
	if n.IsTime() {
		text, err := n.times.Format(value)
		return text, n.problem(err)
	}
	text, err := n.parse(value, "")
	if err == nil && n.Numeric() {
		text, err = n.FormatNumber(text, l.separator())
	} else if err == nil {
		text = n.FormatBoolean(text)
	}
	return text, n.problem(err)
}
