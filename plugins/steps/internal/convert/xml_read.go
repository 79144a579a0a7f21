package convert

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

const schemaInstanceNamespace = "http://www.w3.org/2001/XMLSchema-instance"

type xmlReader struct {
	*row
	settings settings
	scanner  *xmlscan.Scanner
	// record is the name of the record elements. If it is not configured, the root's first child
	// sets it.
	record string
	// rootNamespace is that of the root element, once it has been read.
	rootNamespace string
	// These tell an empty list from a document whose records were missed.
	found, hasChild, rootHasValues, hasText bool
	envelope                                formats.Envelope

	// readRecord replaces readElement if it is set.
	readRecord func(*xmlscan.Token) error
	cursor     schemaCursor

	start string
	text  []byte
}

func (s settings) newXMLReader(content io.Reader, row *row) (reader, error) {
	scanner, err := xmlscan.NewWithCharset(content, s.inputCharset())
	ignored, _ := formats.ParseIgnoredElements(s.IgnoreElements, nil) // Validate has checked them
	return &xmlReader{row: row, settings: s, scanner: scanner, record: s.Record, envelope: formats.Envelope{Ignored: ignored}}, err
}

func (r *xmlReader) skipped() int64   { return r.envelope.Skipped }
func (r *xmlReader) position() string { return r.start }

// at adds the current position to an error.
func (r *xmlReader) at(err error) error {
	if err == nil {
		return nil
	}
	return sdk.At(r.scanner.Position(), err)
}

func (r *xmlReader) next() ([]value, error) {
	for {
		t, err := r.scanner.Next()
		if errors.Is(err, io.EOF) && !r.found {
			return nil, r.noRecords()
		} else if err != nil {
			return nil, err
		}
		if !r.hasChild && !r.rootHasValues {
			r.rootHasValues = hasValues(t)
		}
		if t.Kind == xmlscan.Start {
			if err := r.checkOuter(t.Name); err != nil {
				return nil, r.at(err)
			}
		} else if !r.found && r.scanner.Depth() == 1 {
			r.hasText = r.hasText || hasValues(t)
		}
		if t.Kind == xmlscan.Start && string(t.Name.Local) == r.record {
			r.reset()
			r.envelope.Record(t.Name)
			r.found, r.start = true, r.scanner.Position()
			if r.readRecord != nil {
				return nil, r.readRecord(t)
			}
			err := r.readElement(t)
			return r.values, err
		}
		if t.Kind == xmlscan.Start {
			if _, err := r.cursor.enter(t); err != nil {
				return nil, r.at(err)
			}
		}
		if err := r.envelope.Token(t); err != nil {
			return nil, r.at(fmt.Errorf("%w; otherwise check record, or split the document first", err))
		}
	}
}

// noRecords returns io.EOF for an empty list, and an error if content would be lost.
func (r *xmlReader) noRecords() error {
	switch {
	case r.hasChild, r.hasText && r.record != "":
		return fmt.Errorf("the XML has no <%s> element; check record", r.record)
	case r.rootHasValues && r.record == "":
		return errors.New("the root element has text or attributes but no children; set record to the element that is one record, which may be the root")
	}
	return io.EOF
}

func hasValues(t *xmlscan.Token) bool {
	return t.Kind == xmlscan.Text && !isBlank(t.AppendText(nil)) ||
		slices.ContainsFunc(t.Attrs, func(a xmlscan.Attr) bool { return a.Name.Space != schemaInstanceNamespace })
}

// checkOuter checks an element that is not inside a record.
func (r *xmlReader) checkOuter(name xmlscan.Name) error {
	s := r.settings
	switch isRoot := r.scanner.Depth() == 1; {
	case isRoot && s.Root != "" && string(name.Local) != s.Root:
		return fmt.Errorf("the root element is <%s>, not <%s>; check root", name.Local, s.Root)
	case isRoot && s.Namespace != "" && name.Space != s.Namespace:
		return fmt.Errorf("the root element has the namespace %q, not %q; check namespace", name.Space, s.Namespace)
	case isRoot:
		r.rootNamespace = name.Space
		return nil
	case r.record == "":
		r.record = string(name.Local)
	case s.Record == "" && string(name.Local) != r.record:
		return fmt.Errorf("the root element contains both <%s> and <%s>; set record to the element that is one record", r.record, name.Local)
	}
	r.hasChild = r.hasChild || r.scanner.Depth() == 2 && !r.envelope.Ignored.Has(name)
	return nil
}

// readElement reads the element that starts with t, whose name is the row's path. The scanner
// limits the depth of the recursion.
func (r *xmlReader) readElement(t *xmlscan.Token) error {
	own, hasAttributes := len(r.path), len(t.Attrs) > 0
	isNil, err := r.readAttributes(t.Attrs)
	if err != nil {
		return r.at(err)
	}
	hasChild, err := r.readContent(own)
	switch {
	case err != nil || hasChild:
		return err
	case own == 0 && isBlank(r.text):
		return nil
	case own == 0 && !hasAttributes && r.settings.Record == "":
		return r.at(fmt.Errorf("<%s> holds a value instead of fields; set record to the element that is one record, which may be the root", r.record))
	case own == 0:
		r.path = append(r.path, r.record...)
	case isNil:
		return r.at(r.set(value{kind: kindNull}))
	}
	return r.at(r.set(value{kindString, string(r.text)}))
}

func (r *xmlReader) readAttributes(attributes []xmlscan.Attr) (isNil bool, _ error) {
	own := len(r.path)
	for _, a := range attributes {
		text := string(a.AppendValue(nil))
		if a.Name.Space == schemaInstanceNamespace {
			isNil = isNil || string(a.Name.Local) == "nil" && (text == "true" || text == "1")
			continue
		}
		if err := r.enter(own, string(a.Name.Local)); err != nil {
			return false, err
		}
		if err := r.set(value{kindString, text}); err != nil {
			return false, err
		}
	}
	r.path = r.path[:own]
	return isNil, nil
}

// readContent reads up to the element's end. If it has no children, its text is left in r.text.
func (r *xmlReader) readContent(own int) (hasChild bool, _ error) {
	wanted := r.wants(r.path)
	if own == 0 {
		wanted = r.wants([]byte(r.record))
	}
	for r.text = r.text[:0]; ; {
		t, err := r.scanner.Next()
		switch {
		case err != nil || t.Kind == xmlscan.End:
			return hasChild, err
		case t.Kind == xmlscan.Text && wanted:
			r.text = t.AppendText(r.text)
			err = r.at(r.checkRoom(len(r.text)))
		case t.Kind == xmlscan.Start:
			hasChild = true
		}
		if hasChild && err == nil {
			err = r.readAmongChildren(t, own)
		}
		if err != nil {
			return hasChild, err
		}
	}
}

// readAmongChildren handles a token in an element that has child elements.
func (r *xmlReader) readAmongChildren(t *xmlscan.Token, own int) (err error) {
	if !isBlank(r.text) {
		return r.at(errors.New("an element mixes text with child elements, which a table cannot hold; check record, or put the text in an element of its own"))
	}
	if t.Kind == xmlscan.Start {
		if err = r.at(cmp.Or(r.checkNested(), r.checkVarying(r.path[:own]), r.enter(own, string(t.Name.Local)))); err == nil {
			r.numberItem()
			err = r.readElement(t)
		}
	}
	r.path, r.text = r.path[:own], r.text[:0]
	return err
}

func isBlank(text []byte) bool { return len(bytes.TrimSpace(text)) == 0 }
