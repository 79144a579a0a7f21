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
	signed, err := cms.ExtractSigned(data)
	switch {
	case errors.Is(err, cms.ErrNotSigned):
		return nil, err
	case err != nil:
		return nil, fmt.Errorf("invalid S/MIME content: %w", err)
	case signed == nil:
		return nil, nil // only certificates or a detached signature
	}
	content, err := scratch(signed)
	if err != nil {
		return nil, fmt.Errorf("read S/MIME content: %w", err)
	}
	if inner := strings.TrimSuffix(name, path.Ext(name)); path.Ext(inner) != "" {
		return measured(&Mail{at: content, Parts: []Part{file(inner, "", 0, content.Size())}})
	}
	return readInner(content)
}
