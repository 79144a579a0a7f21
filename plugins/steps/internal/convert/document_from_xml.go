package convert

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

// member is an attribute, a child element or a piece of text, with its value as JSON.
type member struct {
	key  string // "" for text
	json []byte
	// These are set for an element with a schema.
	namespace string
	repeats   bool
}

// elementReader turns XML elements into JSON. The table reader finds the records.
type elementReader struct {
	*xmlReader
	arrays map[string]bool
	// withAttributes has the elements for which types lists an attribute.
	withAttributes map[string]bool
	// prefixes maps URIs to the prefixes of keys. If it is nil, names stay as they are written.
	prefixes map[string]string
	size     documentSize
}

func (s settings) newElementReader(content io.Reader) (*elementReader, error) {
	records, err := s.newXMLReader(content, &row{})
	if err != nil {
		return nil, err
	}
	r := &elementReader{xmlReader: records.(*xmlReader), arrays: map[string]bool{}}
	r.size.reserve = s.reserve
	for _, name := range s.Arrays {
		r.arrays[name] = true
	}
	r.cursor = schemaCursor{schemas: s.schemas, scanner: r.scanner}
	r.withAttributes = map[string]bool{}
	for selector := range s.Types {
		if name, _, ok := strings.Cut(selector, "/@"); ok {
			r.withAttributes[name] = true
		}
	}
	if s.knowsNamespaces() {
		r.prefixes = map[string]string{"": "", xmlscan.XMLNamespace: "xml:", schemaInstanceNamespace: "xsi:"}
		r.prefixes[s.Namespace] = ""
		for prefix, uri := range s.Namespaces {
			r.prefixes[uri] = prefix + ":"
		}
	}
	return r, nil
}

func (s settings) writeJSONDocument(w io.Writer, content io.Reader) (records, skipped int64, _ error) {
	r, err := s.newElementReader(content)
	if err != nil {
		return 0, 0, err
	}
	if s.Record == "" {
		records = 1
		err = r.writeRoot(w)
	} else {
		records, err = r.writeRecords(w)
		skipped = r.skipped()
	}
	return records, skipped, err
}

func (r *elementReader) writeRecords(w io.Writer) (records int64, err error) {
	s := r.settings
	f := s.newJSONFormatter(nil)
	pending := f.begin(nil)
	r.readRecord = func(t *xmlscan.Token) error {
		r.size = documentSize{reserve: s.reserve}
		m, err := r.element(t, "")
		if err != nil {
			return err
		}
		if pending, err = f.item(pending, func(b []byte) []byte { return append(b, m.json...) }); err == nil {
			_, err = w.Write(pending)
		}
		pending = pending[:0]
		return err
	}
	for err == nil {
		_, err = r.next()
	}
	if errors.Is(err, io.EOF) {
		if err = nil; f.records == 0 {
			err = s.checkEmpty(nil)
		}
	}
	if err == nil {
		pending, err = f.end(pending)
	}
	if err == nil {
		_, err = w.Write(pending)
	}
	return int64(f.records), err
}

func (r *elementReader) writeRoot(w io.Writer) error {
	var root member
	for {
		t, err := r.scanner.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err == nil && t.Kind == xmlscan.Start {
			if err = r.at(r.checkOuter(t.Name)); err == nil {
				root, err = r.element(t, "")
			}
		}
		if err != nil {
			return err
		}
	}
	if r.settings.Root == "" {
		root.json = appendMembers(nil, root)
	}
	_, err := w.Write(append(root.json, r.settings.lineEnding()...))
	return err
}

func (r *elementReader) key(name xmlscan.Name) (string, error) {
	if r.prefixes == nil {
		return r.writtenKey(name)
	}
	prefix, ok := r.prefixes[name.Space]
	if !ok && len(r.settings.schemas) == 0 {
		return "", fmt.Errorf("%s is in the namespace %q; add that to namespaces", name.Local, name.Space)
	}
	return prefix + string(name.Local), nil
}

// element reads the element that starts with t. The scanner limits the depth of the recursion.
func (r *elementReader) element(t *xmlscan.Token, parent string) (m member, err error) {
	if m.key, err = r.key(t.Name); err != nil {
		return m, r.at(err)
	}
	declaration, err := r.cursor.enter(t)
	if err != nil {
		return m, r.at(err)
	}
	m.namespace, m.repeats = declaration.Name.Space, declaration.Repeats
	e := r.newElement(parent, m.key, declaration.Type)
	if r.prefixes == nil && e.form != alwaysScalar {
		e.attributes = r.declarations(parent == "")
	}
	for _, a := range t.Attrs {
		if err := r.attribute(&e, a); err != nil {
			return m, r.at(err)
		}
	}
	if err := r.size.add(len(t.Raw), 1+len(t.Attrs)); err != nil {
		return m, r.at(err)
	}
	if err := r.content(&e); err != nil {
		return m, err
	}
	m.json, err = r.shape(&e)
	return m, r.at(err)
}

// declarations leaves out xsi, which the other direction declares wherever it is needed.
func (r *elementReader) declarations(inherited bool) (members []member) {
	var bindings []xmlscan.Binding
	if inherited {
		bindings = r.scanner.Inherited(nil)
	}
	for _, b := range r.scanner.Declared(bindings) {
		if b.Prefix != "xsi" || b.URI != schemaInstanceNamespace {
			members = append(members, member{key: "@" + declarationName(b.Prefix), json: jsonscan.AppendString(nil, b.URI)})
		}
	}
	return members
}

func (r *elementReader) attribute(e *element, a xmlscan.Attr) error {
	key, err := r.key(a.Name)
	if err != nil {
		return err
	}
	key, text := "@"+key, string(a.AppendValue(nil))
	switch {
	case a.Name.Space != schemaInstanceNamespace:
	case string(a.Name.Local) == "nil":
		e.isNil = text == "true" || text == "1"
	case string(a.Name.Local) == "type" && r.prefixes != nil: // its value has one of the sender's prefixes
		prefix, local := splitPrefix(strings.TrimSpace(text))
		if text, err = r.key(xmlscan.Name{Space: cmp.Or(r.scanner.Namespace(prefix), prefix), Local: []byte(local)}); err != nil {
			return err
		}
	}
	if e.form == alwaysScalar {
		return e.checkScalarAttribute(key, a.Name)
	}
	for _, other := range e.attributes {
		if other.key == key {
			return fmt.Errorf("<%s> has %s both with and without a namespace; give the namespace a prefix in namespaces", e.key, key)
		}
	}
	kind := ruleFor(r.settings.Types, e.key, key)
	if e.declared != nil {
		declared := e.declared.Attributes[expandedName(a.Name)]
		if text = declared.Normalize(text); declared != nil && !isScalarType(kind) {
			kind = declared.Text
		}
	}
	json, err := r.scalar(key, kind, text)
	e.attributes = append(e.attributes, member{key: key, json: json})
	return err
}

// content reads up to the element's end.
func (r *elementReader) content(e *element) error {
	for {
		t, err := r.scanner.Next()
		switch {
		case err != nil:
		case t.Kind == xmlscan.Text:
			e.text, err = t.AppendText(e.text), r.at(r.size.add(len(t.Raw), 0))
		case t.Kind == xmlscan.Start:
			var child member
			if err = r.at(e.endText()); err == nil {
				child, err = r.element(t, e.key)
			}
			e.children = append(e.children, child)
		case t.Kind == xmlscan.End:
			return nil
		}
		if err != nil {
			return err
		}
	}
}
