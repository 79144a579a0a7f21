package text

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
)

// HeadBytes is how much of a text [Source.Choose] needs.
const HeadBytes = 256

// Source holds what is known about a text's character set, besides its content.
type Source struct {
	// Given is from the user's setting or an earlier step.
	Given *Charset
	// XML means that the text may start with an XML declaration.
	XML bool
	// Declared is from a header, such as Content-Type or MSH-18.
	Declared *Charset
	// Setting names the setting for Given in error messages. Default: "encoding".
	Setting string
	// Lenient is for callers that cannot refuse. Invalid bytes pass through unchanged.
	Lenient bool
}

// Choose returns the decoder for a text that starts with head. It is the only place that decides a
// character set: the byte order mark, then the setting, then the declaration, then UTF-8.
func (s Source) Choose(head []byte) (_ *Decoder, err error) {
	found, bomSize := Detect(head)
	d := &Decoder{Charset: s.Given, BOMSize: bomSize, setting: cmp.Or(s.Setting, "encoding"), lenient: s.Lenient}
	switch {
	case bomSize > 0, found != nil && (s.Given == nil || s.Given == UTF8 || s.Given.needsBOM):
		d.Charset, d.Detected = found, true
	case s.Given == nil:
		if d.Charset, err = s.declared(head); err != nil {
			err = &InvalidError{err.Error(), "set " + d.setting + " to the content's character set"}
		}
	case s.Given.needsBOM && len(head) > 0:
		err = fmt.Errorf("the content has no byte order mark and does not look like %[1]s; if it is, specify %[1]sLE or %[1]sBE", s.Given.name)
	}
	if s.Lenient {
		d.Charset, err = d.Charset.Unchecked(), nil
	}
	d.decode = d.Charset.newDecoder()
	return d, err
}

func (s Source) declared(head []byte) (c *Charset, err error) {
	if s.XML {
		c, err = XMLCharset(head)
	}
	// UTF-16 would have been detected; .NET programs often declare it and then save UTF-8. ASCII is
	// a subset of UTF-8.
	if c = cmp.Or(c, s.Declared, UTF8); c.IsUnicode() || c == ASCII {
		return UTF8, err
	}
	return c, err
}

// xmlDeclaration matches an XML declaration up to the end of its version, and then its encoding.
var xmlDeclaration = regexp.MustCompile(`^(\s*<\?xml(?:\s+version\s*=\s*["'][^"']*["'])?)(?:\s+encoding\s*=\s*["']([\w.: -]*)["'])?[\s?]`)

// XMLEncoding returns the name in an XML declaration at the start of head, or "".
func XMLEncoding(head []byte) string {
	const usual = `<?xml version="1.0" encoding="UTF-8"` // saves the regular expression
	if bytes.EqualFold(head[:min(len(head), len(usual))], []byte(usual)) {
		return UTF8.name
	}
	if match := xmlDeclaration.FindSubmatch(head); match != nil {
		return string(match[2])
	}
	return ""
}

// XMLCharset returns the character set that an XML declaration at the start of head names, or nil.
func XMLCharset(head []byte) (*Charset, error) {
	isEBCDIC := bytes.HasPrefix(head, []byte("\x4C\x6F\xA7\x94")) // "<?xm", which all EBCDIC pages encode alike
	if isEBCDIC {
		head, _, _ = charsets()["37"].table().decode(nil, head)
	}
	name := XMLEncoding(head)
	switch name {
	case "":
		return nil, nil
	case UTF8.name:
		return UTF8, nil
	}
	c, err := Lookup(name)
	switch {
	case err != nil:
		return nil, fmt.Errorf("the XML declaration has an unknown character set %.40q", name)
	case c.IsEBCDIC() && !isEBCDIC: // a file transfer has converted the document
		return nil, nil
	}
	return c, nil
}

// Redeclare sets the encoding in the XML declaration at the start of decoded, if there is one. It
// may modify decoded.
func Redeclare(decoded []byte, encoding string) []byte {
	switch at := xmlDeclaration.FindSubmatchIndex(decoded); {
	case at == nil:
	case at[4] >= 0 && !bytes.EqualFold(decoded[at[4]:at[5]], []byte(encoding)):
		return slices.Replace(decoded, at[4], at[5], []byte(encoding)...)
	case at[4] < 0 && encoding != UTF8.name:
		return slices.Insert(decoded, at[3], []byte(` encoding="`+encoding+`"`)...)
	}
	return decoded
}

// DecodeXML returns a user's XML file as UTF-8, without a byte order mark and with a matching
// declaration.
func DecodeXML(data []byte) ([]byte, error) {
	decoded, err := io.ReadAll(Source{XML: true}.NewReader(bytes.NewReader(data)))
	if invalid, ok := errors.AsType[*InvalidError](err); ok {
		invalid.Remedy = `save the file as UTF-8, with encoding="UTF-8" in its declaration`
	}
	return Redeclare(decoded, UTF8.name), err
}

// Detect returns the Unicode encoding that the first 8 bytes of a text indicate, or nil, and the
// size of its BOM. Without a BOM, it recognizes UTF-16 and UTF-32 that start with two ASCII
// characters.
func Detect(start []byte) (c *Charset, bomSize int) {
	// UTF-32LE comes first, because its BOM starts with that of UTF-16LE.
	candidates := []*Charset{utf32LE, utf32BE, utf16LE, utf16BE, UTF8}
	for _, c := range candidates {
		var buffer [4]byte
		if bom := c.appendRune(buffer[:0], '\ufeff'); bytes.HasPrefix(start, bom) {
			return c, len(bom)
		}
	}
	for _, c := range candidates[:4] {
		if len(start) < 2*c.unit {
			continue
		}
		if a, b := c.codeUnit(start), c.codeUnit(start[c.unit:]); 0 < a && a < 0x80 && 0 < b && b < 0x80 {
			return c, 0
		}
	}
	return nil, 0
}
