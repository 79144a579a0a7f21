package convert

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/xsdtypes"
)

// element is an XML element whose attributes and children are already JSON.
type element struct {
	key, kind            string // kind is its entry in the types setting
	attributes, children []member
	text                 []byte // since the last child
	isNil                bool
	form                 form
	declared             *xsdtypes.Type // nil unless a schema describes the element
}

// form says whether an element becomes a plain value or an object.
type form uint8

const (
	asFound form = iota // an object if it has attributes or children
	alwaysScalar
	alwaysObject
)

func (r *elementReader) newElement(parent, key string, declared *xsdtypes.Type) element {
	e := element{key: key, kind: ruleFor(r.settings.Types, parent, key), declared: declared}
	isFixed := r.settings.VaryingShapes != "keep"
	needsObject := r.withAttributes[key]
	if declared != nil {
		e.kind = cmp.Or(e.kind, derivedKind(declared))
		isFixed = true
		needsObject = needsObject || !declared.IsScalar()
	}
	switch {
	case e.kind == "object", isFixed && needsObject:
		e.form = alwaysObject
	case isFixed && isScalarType(e.kind):
		e.form = alwaysScalar
	}
	return e
}

// checkScalarAttribute accepts only attributes such as xsi:type, which hold no data.
func (e *element) checkScalarAttribute(key string, name xmlscan.Name) error {
	if name.Space == schemaInstanceNamespace {
		return nil
	}
	return fmt.Errorf(`<%[1]s> has the attribute %[2]s, which a plain %[3]s cannot hold; `+
		`add "%[1]s/%[2]s: string" to types, so that it is always an object with its value in #text`, e.key, key, e.kind)
}

// textKind returns the type of the element's text.
func (e *element) textKind() string {
	if e.declared != nil && !isScalarType(e.kind) {
		return e.declared.Text
	}
	return e.kind
}

func (e *element) hasText() bool { return len(bytes.Trim(e.text, " \t\r\n")) > 0 }

// endText accounts for text beside child elements.
func (e *element) endText() error {
	if e.kind == "mixed" && len(e.text) > 0 {
		e.children = append(e.children, member{json: jsonscan.AppendString(nil, string(e.text))})
	} else if e.hasText() {
		return fmt.Errorf("<%s> mixes text with child elements; give it the type mixed in types", e.key)
	}
	e.text = e.text[:0]
	return nil
}

// shape returns an element's JSON value.
func (r *elementReader) shape(e *element) ([]byte, error) {
	isEmpty, inOrder := len(e.children) == 0 && !e.hasText(), e.kind == "sequence" || e.kind == "mixed"
	isBare, isNull := isEmpty && len(e.attributes) == 0, isEmpty && e.isNil && len(e.attributes) <= 1
	switch {
	case (isBare || isNull) && r.settings.EmptyElements == "fail":
		return nil, fmt.Errorf("<%s> is empty; set empty_elements to as_null or as_text, whichever the recipient expects", e.key)
	case isNull, isBare && r.settings.EmptyElements == "as_null":
		return []byte("null"), nil
	case len(e.children) > 0 && isScalarType(e.kind):
		return nil, fmt.Errorf("<%s> has child elements, but its type is %s; check types", e.key, e.kind)
	case len(e.children) > 0 || inOrder:
		if err := e.endText(); err != nil {
			return nil, err
		}
	}
	if inOrder {
		for i, child := range e.children {
			if child.key != "" {
				e.children[i].json = appendMembers(nil, child)
			}
		}
		return appendMembers(nil, append(e.attributes, member{key: contentKey, json: jsonArray(e.children)})...), nil
	}
	children, err := r.group(e)
	if err != nil {
		return nil, err
	}
	text, err := r.scalar(e.key, e.textKind(), e.declared.Normalize(string(e.text)))
	members := append(e.attributes, children...)
	if err != nil || len(members) == 0 && e.form != alwaysObject {
		return text, err
	}
	holdsText := len(e.text) > 0 && len(children) == 0
	if e.declared != nil {
		holdsText = e.declared.Text != "" && !e.isNil
	}
	if holdsText || e.hasText() {
		members = append(members, member{key: textKey, json: text})
	}
	return appendMembers(nil, members...), nil
}

// group returns one member for each name among an element's children.
func (r *elementReader) group(e *element) (members []member, _ error) {
	groups := map[string][]member{}
	for i, child := range e.children {
		if groups[child.key] == nil {
			members = append(members, child)
		} else if first := groups[child.key][0]; first.namespace != child.namespace {
			return nil, e.sharedKeyError(child.key, first.namespace, child.namespace)
		} else if previous := e.children[i-1].key; previous != child.key && e.kind != "object" {
			return nil, fmt.Errorf("<%s> has <%s> between its <%s> elements, and an object cannot keep that order; give it the type sequence in types", e.key, previous, child.key)
		}
		groups[child.key] = append(groups[child.key], child)
	}
	for i, m := range members {
		switch repeats := len(groups[m.key]) > 1; {
		case m.repeats, ruleFor(r.arrays, e.key, m.key):
			members[i].json = jsonArray(groups[m.key])
		case repeats && e.declared != nil:
			return nil, fmt.Errorf("<%[1]s> has several <%[2]s> elements, but the schema allows one; correct the document, or add %[1]s/%[2]s to arrays", e.key, m.key)
		case repeats && r.settings.OtherRepeats == "array":
			members[i].json = jsonArray(groups[m.key])
		case repeats:
			return nil, fmt.Errorf("<%[1]s> has several <%[2]s> elements; add %[1]s/%[2]s to arrays, so that a single one is an array too", e.key, m.key)
		}
	}
	missing, err := r.missingArrays(e, groups)
	return append(members, missing...), err
}

func (r *elementReader) scalar(key, kind, text string) ([]byte, error) {
	if kind == "string" || !isScalarType(kind) {
		return jsonscan.AppendString(nil, text), nil
	}
	v, err := r.settings.typed(value{kindString, text}, field{Type: kind})
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s %w", key, err)
	case v.kind == kindNull:
		return []byte("null"), nil
	}
	return []byte(v.text), nil
}

func appendMembers(b []byte, members ...member) []byte {
	b = append(b, '{')
	for i, m := range members {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(append(jsonscan.AppendString(b, m.key), ':'), m.json...)
	}
	return append(b, '}')
}

func jsonArray(items []member) []byte {
	b := []byte{'['}
	for i, item := range items {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, item.json...)
	}
	return append(b, ']')
}
