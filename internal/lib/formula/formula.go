// Package formula keeps text in CSV files from running as a spreadsheet formula.
//
// A formula can start after any comma, semicolon, tab or line break, because a spreadsheet splits
// lines at its region's delimiter instead of the file's, and then does not see the quotes as quotes.
package formula

import (
	"errors"
	"regexp"
	"strings"
)

const (
	// signs includes the full-width forms that East Asian versions of Excel accept.
	signs     = "=+-@＝＋－＠"
	equals    = `[=＝]`
	otherSign = `[-+@＋－＠]`

	separator = `[,;\t\r\n]`
	padding   = `["\pZ\pC]*`
	// call matches a function call, or a link to another program, as in cmd|'/c calc'!A0.
	// Only words in the parentheses, as in box(es), give a function no address, command or cell.
	call = `(?:\pL[\d.]*\([\pL ]*(?:[^\pL )]|$)|\|.*!)`
)

var (
	cellStart = regexp.MustCompile(`((?:^|` + separator + `)` + padding + `)(` + equals + `|` + otherSign + `)`)
	// digitsOnly matches numbers and phone numbers.
	digitsOnly = regexp.MustCompile(`^ *[-+][\d\pZ.,'()/-]*(?:[eE][-+]?\d+)?$`)
	active     = regexp.MustCompile(`(?:^|` + separator + `)` + padding + `(?:` + equals + `\s*[-+@$("'{.\pL\d]|[-=+@＝＋－＠].*` + call + `)` +
		`|^` + padding + otherSign + `(?s:.*)` + call)

	errFormula = errors.New("would run as a formula in a spreadsheet; set spreadsheet_safe: true to escape it, or false if only programs read the file")
)

// Escape puts an apostrophe before anything that could start a formula, except in a number or a
// phone number.
func Escape(text string) string {
	if !strings.ContainsAny(text, signs) || digitsOnly.MatchString(text) {
		return text
	}
	return cellStart.ReplaceAllString(text, "$1'$2")
}

// IsActive reports whether text has a formula that starts with an equals sign, or that calls
// something. Unlike [Escape], it passes text such as "- none -" and "@ann", which can do no harm.
func IsActive(text string) bool { return strings.ContainsAny(text, signs) && active.MatchString(text) }

// ConvertedProperty is set for the xlsx step if a later step converts its CSV to another format.
const ConvertedProperty = "fairlead.converted_later"

// Policy says what happens to formulas.
type Policy int

const (
	refuse Policy = iota
	escape
	keep
)

// PolicyOf returns the policy for the setting spreadsheet_safe, which is nil if it is not set.
func PolicyOf(spreadsheetSafe *bool) Policy {
	switch {
	case spreadsheetSafe == nil:
		return refuse
	case *spreadsheetSafe:
		return escape
	}
	return keep
}

// Apply returns the text to write. The error continues a sentence that starts with the value's name.
func (p Policy) Apply(text string) (string, error) {
	switch {
	case p == refuse && IsActive(text):
		return "", errFormula
	case p == escape:
		return Escape(text), nil
	}
	return text, nil
}
