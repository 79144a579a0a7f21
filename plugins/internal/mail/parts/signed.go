package parts

import (
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
)

// readSigned returns the content of opaque S/MIME: the file itself for a name such as
// invoice.xml.p7m, and otherwise the parts of a MIME entity. The signature is not verified.
func readSigned(name string, data *io.SectionReader, scratch Scratch) (*Mail, error) {
	m, err := cms.Parse(data)
	switch {
	case err != nil:
		return nil, fmt.Errorf("invalid S/MIME content: %w", err)
	case m.Kind != cms.Signed:
		return nil, errors.New("the S/MIME content is encrypted or compressed")
	case m.IsDetached():
		return nil, nil
	}
	content, err := scratch(m.Content())
	if err != nil {
		return nil, fmt.Errorf("read S/MIME content: %w", err)
	}
	if inner := strings.TrimSuffix(name, path.Ext(name)); path.Ext(inner) != "" {
		return measured(&Mail{at: content, Parts: []Part{file(inner, "", 0, content.Size())}})
	}
	return readInner(content)
}
