package segments

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/window"
)

// CharsetsProperty holds the character sets that were read, where a header declared another or none.
// It is a query string such as hl7=ISO-8859-1 or edifact.UNOA=UTF-8. Each key includes the header's
// value, so a program that changes that value gets the character set that it declares.
const CharsetsProperty = "edi.source_encoding"

// maxDeclarations limits the size of CharsetsProperty.
const maxDeclarations = 8

// Decode prepares an input for a parser, which finds separators and binary data in its bytes. It
// converts the input to UTF-8 only if those bytes could mislead the parser, as in EBCDIC or UTF-16.
// It returns the character set of the result, or nil if its headers determine that.
func Decode(r io.Reader, given *text.Charset) (io.Reader, *text.Charset, error) {
	var source text.Source
	if given != nil && !given.IsSingleByte() {
		source.Given, given = given, text.UTF8
	}
	r, d, err := window.Decode(r, source)
	if err == nil && d.Detected {
		given = text.UTF8
	}
	return r, given, err
}

// Declaration is the character set that a header names.
type Declaration struct {
	Standard string
	// Value is as in the header, or "".
	Value string
	// Charset is nil if Value is empty or unknown.
	Charset *text.Charset
}

// Declare returns the declaration for a header's value, given the standard's names for character sets.
func Declare(standard, value string, names map[string]string) Declaration {
	d := Declaration{Standard: standard, Value: value}
	if name, ok := names[value]; ok {
		d.Charset, _ = text.Lookup(name) // the tables hold only known names
	}
	return d
}

// Decoder returns the decoder for the text under the header. given is from [Decode].
func (d Declaration) Decoder(given *text.Charset) *text.Decoder {
	decoder, _ := text.Source{Given: given, Declared: d.Charset}.Choose(nil) // there is no content to object to
	return decoder
}

// CheckShifts refuses ISO 2022 text under an unknown declaration, because it is valid UTF-8 too.
func (d Declaration) CheckShifts(raw []byte, given *text.Charset) error {
	if given == nil && d.IsUnknown() && slices.Contains(raw, 0x1b) {
		return fmt.Errorf("the declared character set %.20q is not supported; set encoding to the sender's, such as iso-2022-jp", d.Value)
	}
	return nil
}

func (d Declaration) key() string {
	return strings.TrimSuffix(fmt.Sprintf("%s.%.20s", d.Standard, d.Value), ".")
}

// IsUnknown reports whether the header names a character set that is not supported.
func (d Declaration) IsUnknown() bool { return d.Value != "" && d.Charset == nil }

// exceedsASCII reports whether the header says how to encode characters other than ASCII.
func (d Declaration) exceedsASCII() bool { return d.Charset != nil && d.Charset != text.ASCII }

// outputCharset returns the character set for writing, and whether it is from CharsetsProperty.
func (d Declaration) outputCharset(property string) (_ *text.Charset, asRead bool, _ error) {
	sources, _ := url.ParseQuery(property) // a malformed entry does not apply
	switch names := sources[d.key()]; {
	case len(names) > 1:
		return nil, false, fmt.Errorf("the input mixed the character sets %s; add a split step before it is read, or set output_encoding", strings.Join(names, " and "))
	case len(names) == 1:
		charset, err := text.Lookup(names[0])
		return charset, true, err
	case d.IsUnknown():
		return nil, false, errors.New("the header declares an unknown character set; correct it, or set output_encoding")
	}
	return cmp.Or(d.Charset, text.UTF8), false, nil
}

// Charsets collects the names of the character sets that an input uses under each declaration.
type Charsets map[Declaration][]string

// Observe notes that raw was read in a character set. ASCII is the same in all of them.
func (c Charsets) Observe(d Declaration, raw []byte, actual *text.Charset) {
	names, ok := c[d]
	if !ok && len(c) == maxDeclarations {
		return
	}
	if !IsASCII(raw) && !slices.Contains(names, actual.Name()) {
		names = append(names, actual.Name())
	}
	c[d] = names
}

// Property returns the value of [CharsetsProperty]. given is the character set from which the whole
// input was decoded, or nil.
func (c Charsets) Property(given *text.Charset) string {
	sources := url.Values{}
	for d, names := range c {
		if given != nil {
			names = []string{given.Name()}
		}
		switch {
		case d.exceedsASCII() && slices.Contains(names, d.Charset.Name()):
		case len(names) > 0:
			sources[d.key()] = names
		case d.IsUnknown():
			sources.Set(d.key(), text.ASCII.Name())
		}
	}
	return sources.Encode()
}

func isWide(c *text.Charset) bool { return c.IsUnicode() && c != text.UTF8 }

func extendsASCII(c *text.Charset) bool { return !c.IsEBCDIC() && !isWide(c) }

// IsASCII reports whether b has only ASCII characters.
func IsASCII(b []byte) bool {
	return !slices.ContainsFunc(b, func(c byte) bool { return c >= utf8.RuneSelf })
}
