package segments

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/declared"
)

// CharsetsProperty holds the character sets that were read, where a header declared another or none.
// It is a query string such as hl7=ISO-8859-1 or edifact.UNOA=UTF-8. Each key includes the header's
// value, so a program that changes that value gets the character set that it declares.
const CharsetsProperty = "edi.source_encoding"

// maxDeclarations limits the size of CharsetsProperty.
const maxDeclarations = 8

var (
	ascii  = declared.Charset(nil, "ascii")
	latin1 = declared.Charset(nil, "latin1")
)

// Declaration is the character set that a header names.
type Declaration struct {
	Standard string
	// Value is as in the header, or "".
	Value string
	// Charset is nil if Value is empty or unknown.
	Charset *text.Charset
}

func (d Declaration) key() string {
	return strings.TrimSuffix(fmt.Sprintf("%s.%.20s", d.Standard, d.Value), ".")
}

// IsUnknown reports whether the header names a character set that is not supported.
func (d Declaration) IsUnknown() bool { return d.Value != "" && d.Charset == nil }

// exceedsASCII reports whether the header says how to encode characters other than ASCII.
func (d Declaration) exceedsASCII() bool { return d.Charset != nil && d.Charset != ascii }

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

// Observe notes the character set of raw, given its text from [declared.Decode].
func (c Charsets) Observe(d Declaration, raw []byte, decoded string) {
	names, ok := c[d]
	if !ok && len(c) == maxDeclarations {
		return
	}
	if actual := d.charsetOf(raw, decoded); actual != nil && !slices.Contains(names, actual.Name()) {
		names = append(names, actual.Name())
	}
	c[d] = names
}

// charsetOf returns nil for ASCII, which is the same in every character set that can be detected.
func (d Declaration) charsetOf(raw []byte, decoded string) *text.Charset {
	switch {
	case IsASCII(raw):
		return nil
	case string(raw) == decoded:
		return text.UTF8
	case d.exceedsASCII() && !d.Charset.IsUnicode():
		return d.Charset
	}
	return latin1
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
			sources.Set(d.key(), ascii.Name())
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
