package charset

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// maxDeclarationBytes limits the search for an XML declaration's encoding.
const maxDeclarationBytes = 1024

// declaration matches an XML declaration up to the end of its version, and then its encoding.
var declaration = regexp.MustCompile(`^(\s*<\?xml\s+version\s*=\s*["'][^"']*["'])(?:\s+encoding\s*=\s*["']([^"']*)["'])?`)

// declaredCharset returns the character set in the content's XML declaration, or UTF-8.
func declaredCharset(content io.ReaderAt) (*text.Charset, error) {
	start := make([]byte, maxDeclarationBytes)
	n, err := content.ReadAt(start, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	match := declaration.FindSubmatch(start[:n])
	if match == nil {
		return text.UTF8, nil
	}
	c, err := text.Lookup(string(match[2]))
	if err != nil {
		return nil, fmt.Errorf("the XML declaration has the unknown encoding %.40q; set from", match[2])
	}
	// The declaration was readable as ASCII, so these are wrong. .NET programs often declare UTF-16.
	if c.IsUnicode() || c.IsEBCDIC() {
		return text.UTF8, nil
	}
	return c, nil
}

// correctDeclaration sets the encoding in the text's XML declaration, if there is one.
func correctDeclaration(r io.Reader, encoding string) (io.Reader, error) {
	start, err := io.ReadAll(io.LimitReader(r, maxDeclarationBytes))
	if err != nil {
		return nil, err
	}
	switch at := declaration.FindSubmatchIndex(start); {
	case at == nil:
	case at[4] >= 0:
		if !bytes.EqualFold(start[at[4]:at[5]], []byte(encoding)) {
			start = slices.Replace(start, at[4], at[5], []byte(encoding)...)
		}
	case encoding != text.UTF8.Name():
		start = slices.Insert(start, at[3], []byte(` encoding="`+encoding+`"`)...)
	}
	return io.MultiReader(bytes.NewReader(start), r), nil
}
