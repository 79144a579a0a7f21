package stylesheet

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
)

var encodingDeclaration = regexp.MustCompile(`^<\?xml\s[^>]*?encoding\s*=\s*["']([^"'>]*)["']`)

// Decode returns an XML file as UTF-8, without a byte order mark and with a matching declaration.
// The bytes decide between UTF-8 and UTF-16, because editors convert files without changing their
// declarations.
func Decode(data []byte) ([]byte, error) {
	from, err := encodingOf(data)
	if err == nil && from != nil {
		data, err = from.NewDecoder().Bytes(data)
	}
	if err != nil {
		return nil, err
	}
	if data = bytes.TrimPrefix(data, []byte("\ufeff")); !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0 {
		return nil, errors.New("the file is not valid UTF-8 or UTF-16 text; save it as UTF-8")
	}
	if at := encodingDeclaration.FindSubmatchIndex(data); at != nil {
		data = bytes.Join([][]byte{data[:at[2]], data[at[3]:]}, []byte("UTF-8"))
	}
	return data, nil
}

// encodingOf returns nil for UTF-8.
func encodingOf(data []byte) (encoding.Encoding, error) {
	switch {
	case len(data) < 2:
		return nil, nil
	case data[0] == 0xff && data[1] == 0xfe, data[1] == 0:
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), nil
	case data[0] == 0xfe && data[1] == 0xff, data[0] == 0:
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), nil
	}
	declared := encodingDeclaration.FindSubmatch(data)
	if declared == nil {
		return nil, nil
	}
	name := strings.ToLower(string(declared[1]))
	if name == "utf-8" || name == "us-ascii" || name == "unicode" || strings.HasPrefix(name, "utf-16") {
		return nil, nil
	}
	if found, err := ianaindex.IANA.Encoding(name); err == nil && found != nil {
		return found, nil
	}
	return nil, fmt.Errorf("encoding %.40q is not supported; save the file as UTF-8", name)
}
