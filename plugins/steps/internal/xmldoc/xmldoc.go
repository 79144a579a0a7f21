// Package xmldoc provides the steps that handle XML documents by their message type: disassemble
// for received documents, and assemble for those that are sent.
package xmldoc

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"mime"

	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/sdk"
)

const typeProperty = "xml.message_type"

// catalog holds the accepted message types. Its zero value accepts every type.
type catalog struct {
	file  string
	types map[string]messagetypes.Type
}

func loadCatalog(file string, files map[string][]byte) (catalog, error) {
	if file == "" {
		return catalog{}, nil
	}
	data, ok := files[file]
	if !ok {
		return catalog{}, sdk.PropertyErrorf("types", "%s is not listed under the step's files", file)
	}
	types, err := messagetypes.Parse(data)
	if err != nil {
		return catalog{}, sdk.PropertyErrorf("types", "%s: %v", file, err)
	}
	return catalog{file, types}, nil
}

func (c catalog) lookup(root xmlscan.Name) (messagetypes.Type, error) {
	t, ok := c.types[root.MessageType()]
	if t.Refuse != "" {
		return t, fmt.Errorf("%s refuses message type %s: %s", c.file, root.MessageType(), t.Refuse)
	}
	if !ok && c.file != "" {
		return t, fmt.Errorf("message type %s is not listed in %s; correct the message, or add its type", root.MessageType(), c.file)
	}
	return t, nil
}

// readProlog returns the root's start tag and the processing instructions before it.
func readProlog(s *xmlscan.Scanner) (root *xmlscan.Token, instructions []byte, _ error) {
	for {
		t, err := s.Next()
		if err != nil || t.Kind == xmlscan.Start {
			return t, instructions, err
		}
		if instructions, err = appendInstruction(instructions, t); err != nil {
			return nil, nil, err
		}
	}
}

func appendInstruction(instructions []byte, t *xmlscan.Token) ([]byte, error) {
	if t.Kind != xmlscan.Instruction {
		return instructions, nil
	}
	if len(instructions)+len(t.Raw) > xmlscan.MaxMarkupBytes {
		return nil, fmt.Errorf("the processing instructions before a document exceed the limit of %d MiB", xmlscan.MaxMarkupBytes>>20)
	}
	return append(instructions, t.Raw...), nil
}

// walk visits every token of the element that starts with t.
func walk(s *xmlscan.Scanner, t *xmlscan.Token, visit func(*xmlscan.Token) error) error {
	for depth := s.Depth(); ; {
		err := visit(t)
		if err != nil || s.Depth() < depth {
			return err
		}
		if t, err = s.Next(); err != nil {
			return err
		}
	}
}

// finish checks the rest of a document.
func finish(s *xmlscan.Scanner) error {
	for {
		if _, err := s.Next(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func isSelfClosed(tag []byte) bool { return bytes.HasSuffix(tag, []byte("/>")) }

func isNil(t *xmlscan.Token) bool {
	for _, a := range t.Attrs {
		if a.Name.Space == "http://www.w3.org/2001/XMLSchema-instance" && string(a.Name.Local) == "nil" {
			value := string(a.AppendValue(nil))
			return value == "true" || value == "1"
		}
	}
	return false
}

// contentType returns the content type with a corrected charset parameter, or "" if it has none.
func contentType(old, charset string) string {
	mediaType, parameters, err := mime.ParseMediaType(old)
	if err != nil || parameters["charset"] == "" {
		return ""
	}
	parameters["charset"] = charset
	return mime.FormatMediaType(mediaType, parameters)
}
