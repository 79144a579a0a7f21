// Package csvfile reads CSV files as spreadsheets and other programs save them, as a stream.
//
// It detects the delimiter and refuses a file whose layout is ambiguous. It recognizes a title
// above the header unless the title has as many filled columns as the table.
package csvfile

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/sdk"
)

// Settings describes a CSV file. Embed it in a step's settings, and call its Validate method from
// the step's own.
type Settings struct {
	Delimiter     string `json:"delimiter,omitempty" jsonschema_description:"CSV field delimiter: one character, or comma, semicolon, tab or bar. By default, one of those four is detected in the input."`
	Header        *bool  `json:"header,omitempty" jsonschema_description:"Whether the first CSV record holds the column names. By default it does, but input fails if those names include a number or date."`
	SkipLines     int    `json:"skip_lines,omitempty" jsonschema:"minimum=0,maximum=1000" jsonschema_description:"Number of lines to skip at the start of the input, such as a title above the CSV header."`
	LooseQuotes   bool   `json:"loose_quotes,omitempty" jsonschema_description:"Accept quotation marks in CSV fields that are not properly quoted. A field that starts with a quotation mark must still end with one, and must be properly quoted if it spans lines."`
	LiteralQuotes bool   `json:"literal_quotes,omitempty" jsonschema_description:"Read quotation marks in CSV input as ordinary characters. Every line is then one record."`
	Encoding      string `json:"encoding,omitempty" jsonschema_description:"Character set of the input, such as windows-1252. It does not apply to content that has a byte order mark or was converted by an earlier step. Default: UTF-8, or UTF-16 if detected."`

	SkipDelimiterSpaces bool `json:"skip_delimiter_spaces" jsonschema:"default=true" jsonschema_description:"If the CSV header has a space after each delimiter, ignore the spaces after delimiters in all records. Spaces inside quotation marks are kept."`

	// These are set by WithFormat.
	known      sdk.Format
	skipHeader bool
	// origin is set by WithRows.
	origin origin
	// expected is set by Expecting.
	expected []string
}

// HasHeader reports whether the setting header is true or unset.
func (s Settings) HasHeader() bool { return s.Header == nil || *s.Header }

// Expecting returns settings that accept any header with one of these column names.
func (s Settings) Expecting(names []string) Settings {
	s.expected = names
	return s
}

// Validate checks the settings.
func (s Settings) Validate() error {
	var problems []error
	if _, err := ParseDelimiter(s.Delimiter); err != nil {
		problems = append(problems, &sdk.PropertyError{Property: "delimiter", Problem: err.Error()})
	}
	if _, err := text.Lookup(s.Encoding); err != nil {
		problems = append(problems, &sdk.PropertyError{Property: "encoding", Problem: err.Error()})
	}
	if s.LooseQuotes && s.LiteralQuotes {
		problems = append(problems, &sdk.PropertyError{Property: "literal_quotes", Problem: "cannot be combined with loose_quotes; remove one"})
	}
	return errors.Join(problems...)
}

// commonDelimiters are the delimiters that can be detected.
const commonDelimiters = ",;\t|"

var delimiterNames = map[rune]string{',': "comma", ';': "semicolon", '\t': "tab", '|': "bar"}

// ParseDelimiter returns the delimiter for a setting's value, or 0 if the value is empty.
func ParseDelimiter(value string) (rune, error) {
	switch value {
	case "":
		return 0, nil
	case `\t`:
		return '\t', nil
	case "pipe":
		return '|', nil
	}
	for delimiter, name := range delimiterNames {
		if value == name {
			return delimiter, nil
		}
	}
	r, size := utf8.DecodeRuneInString(value)
	if size != len(value) || strings.ContainsRune("\x00\"\r\n\ufffd", r) {
		return 0, fmt.Errorf("%q cannot be a delimiter; use comma, semicolon, tab, bar, or one character other than a quotation mark or line break", value)
	}
	return r, nil
}

func delimiterName(delimiter rune) string {
	if name, ok := delimiterNames[delimiter]; ok {
		return name
	}
	return fmt.Sprintf("%q", delimiter)
}
