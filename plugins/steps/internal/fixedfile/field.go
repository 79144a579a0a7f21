package fixedfile

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Field describes how a value is written in a flat file. Its errors continue a sentence that starts
// with the field's name.
type Field struct {
	// Name is empty for a filler.
	Name  string `yaml:"name"`
	Type  string `yaml:"type"`
	Width int    `yaml:"width"`
	Align string `yaml:"align"`
	Pad   string `yaml:"pad"`
	// Decimals is the number of implied decimal places.
	Decimals int `yaml:"decimals"`
}

// Numeric reports whether the field holds a number.
func (f Field) Numeric() bool { return f.Type == "number" || f.Type == "integer" }

func (f Field) pad() string { return cmp.Or(f.Pad, " ") }

func (f Field) alignsRight() bool {
	return f.Align == "right" || f.Align == "" && (f.Numeric() || f.Pad == "0")
}

// Check calls report for each rule on padding and decimals.
func (f Field) Check(report func(broken bool, key, problem string)) {
	report(f.Decimals > 0 && f.Type != "number", "decimals", "requires type: number")
	report(utf8.RuneCountInString(f.pad()) != 1 || strings.ContainsFunc(f.Pad, unicode.IsControl), "pad", "must be one printable character")
	report(f.Numeric() && strings.ContainsAny(f.Pad, "123456789+-.,") || f.Pad == "0" && !f.alignsRight(), "pad", "would change the value of a number; pad with a space, or with 0 and align: right")
}

// Unpad removes a field's padding, except zeros, which are part of a string such as an account
// number.
func (f Field) Unpad(cell string) string {
	switch {
	case f.Pad == "0":
		return strings.Trim(cell, " ")
	case f.alignsRight():
		return strings.TrimLeft(cell, f.pad())
	}
	return strings.TrimRight(cell, f.pad())
}

// Parse returns a number or boolean in JSON syntax. The decimal separator is empty if the text comes
// from JSON or XML, where decimal places are never implied.
func (f Field) Parse(text, separator string) (string, error) {
	if f.Type == "boolean" {
		return parseBoolean(text)
	}
	n, ok := parseNumber(text, cmp.Or(separator, "."))
	implied := separator != "" && f.Decimals > 0
	switch {
	case !ok && separator != "":
		return "", fmt.Errorf("is not a number like -1234%s5; check decimal_separator and thousands_separator, and remove currency signs", separator)
	case !ok:
		return "", errors.New("is not a number like -1234.5; correct the value, or remove the field's type")
	case implied && (n.fraction != "" || n.exponent != ""):
		return "", errors.New("has a decimal separator or an exponent, but its decimal places are implied; remove decimals")
	case implied:
		digits := strings.Repeat("0", f.Decimals) + n.whole
		n.whole, n.fraction = digits[:len(n.whole)], digits[len(n.whole):]
	case f.Type == "integer" && (strings.Trim(n.fraction, "0") != "" || n.exponent != ""):
		return "", errors.New("is not a whole number without an exponent; correct the value, or use type: number")
	case f.Type == "integer":
		n.fraction = ""
	}
	return n.String(), nil
}

func parseBoolean(text string) (string, error) {
	switch strings.ToLower(text) {
	case "true", "t", "yes", "y", "1":
		return "true", nil
	case "false", "f", "no", "n", "0":
		return "false", nil
	}
	return "", errors.New("is not true, false, yes, no, 1 or 0; correct the value, or remove the field's type")
}

// FormatNumber returns the field's text for a number in JSON syntax.
func (f Field) FormatNumber(text, separator string) (string, error) {
	if f.Decimals == 0 {
		return strings.Replace(text, ".", separator, 1), nil
	}
	n, _ := parseNumber(text, ".")
	n, ok := n.scaled(f.Decimals)
	if !ok {
		return "", fmt.Errorf("has an exponent or more than %d decimal places, and is never rounded; correct the value, or increase decimals", f.Decimals)
	}
	return n.String(), nil
}

// FormatBoolean returns the field's text for true or false.
func (f Field) FormatBoolean(text string) string {
	switch {
	case f.Width == 0 || f.Width >= len("false"):
		return text
	case text == "true":
		return "1"
	}
	return "0"
}

// Append appends text, padded to the field's width. It never truncates.
func (f Field) Append(b []byte, text string, r Ruler) ([]byte, error) {
	pad := f.pad()
	if pad == "0" && text == "" && f.Name != "" {
		pad = " " // zeros would turn a missing amount into 0
	}
	room, step := f.Width-r.Width(text), r.Width(pad)
	switch {
	case strings.ContainsFunc(text, IsControl):
		return nil, errors.New("has a line break or another control character, which a fixed-width record cannot hold; correct the value")
	case room < 0:
		return nil, fmt.Errorf("has %d %s, but its width is %d; shorten the value, or increase the width", f.Width-room, r.Unit(), f.Width)
	case room%step != 0:
		return nil, fmt.Errorf("needs %d bytes of padding, but its pad character has %d; check pad and width", room, step)
	}
	padding := strings.Repeat(pad, room/step)
	if !f.alignsRight() {
		return append(append(b, text...), padding...), nil
	}
	if pad == "0" && text != "" && isSign(text[0]) {
		b, text = append(b, text[0]), text[1:]
	}
	return append(append(b, padding...), text...), nil
}
