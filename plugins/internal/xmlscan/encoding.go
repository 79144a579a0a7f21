package xmlscan

import (
	"bytes"
	"fmt"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// DeclaredCharset returns the character set of a document that is not UTF-16 or UTF-32 and has no
// byte order mark.
func DeclaredCharset(head []byte) (*text.Charset, error) {
	if bytes.HasPrefix(head, []byte("\x4C\x6F\xA7\x94")) { // "<?xm", which all EBCDIC pages encode alike
		ebcdic, err := text.Lookup("ibm037")
		if err != nil {
			return nil, err
		}
		var decoded bytes.Buffer
		if _, err := decoded.ReadFrom(text.NewReader(bytes.NewReader(head), ebcdic)); err != nil {
			return nil, err
		}
		head = decoded.Bytes()
	}
	name, _ := parseDeclaration(head)
	if name == "" || name == "UTF-8" || name == "utf-8" {
		return text.UTF8, nil
	}
	charset, err := text.Lookup(name)
	if err != nil {
		return nil, fmt.Errorf("the XML declaration has an %w", err)
	}
	if charset.IsUnicode() { // .NET programs often declare UTF-16 and then save UTF-8
		return text.UTF8, nil
	}
	return charset, nil
}
