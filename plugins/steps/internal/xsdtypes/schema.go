// Package xsdtypes reads from an XML Schema 1.0 which elements repeat and what they hold. It validates
// neither the schema nor documents; the xsd step does that.
package xsdtypes

import (
	"encoding/xml"
	"slices"
	"strings"
)

const xsdNamespace = "http://www.w3.org/2001/XMLSchema"

// Schema has the types of a schema file and of all that it imports and includes. It is read-only.
type Schema struct {
	// Open has the sorted names of the elements that may hold undeclared elements.
	Open []string

	globals map[xml.Name]*Type
	locals  map[xml.Name]*Type // nil for a name that has several types
	types   map[xml.Name]*Type
}

// Type describes an element. A nil *Type stands for xs:anyType, which allows anything.
type Type struct {
	// Text is string, number, integer or boolean. It is empty if the element holds no simple value.
	Text string
	// whiteSpace is the value of that facet. By default, white space is preserved.
	whiteSpace string
	Attributes map[xml.Name]*Type
	// Mixed means that text can occur between the children.
	Mixed bool
	Content
}

// anyName stands for xs:any and xs:anyAttribute.
var anyName = xml.Name{Local: "*"}

// IsScalar reports whether the element has neither attributes nor children.
func (t *Type) IsScalar() bool { return t.Text != "" && len(t.Attributes) == 0 }

// Normalize applies the type's whiteSpace facet to a value.
func (t *Type) Normalize(text string) string {
	switch {
	case t == nil:
	case t.whiteSpace == "replace":
		return toSpaces.Replace(text)
	case t.whiteSpace == "collapse":
		return strings.Join(strings.FieldsFunc(toSpaces.Replace(text), func(r rune) bool { return r == ' ' }), " ")
	}
	return text
}

var toSpaces = strings.NewReplacer("\t", " ", "\r", " ", "\n", " ")

// Global returns the type of a top-level element.
func (s *Schema) Global(name xml.Name) (*Type, bool) {
	t, ok := s.globals[name]
	return t, ok
}

// Local returns the type of a nested element, if all elements of that name have the same.
func (s *Schema) Local(name xml.Name) (*Type, bool) {
	return s.locals[name], s.locals[name] != nil
}

// Named returns the type that an xsi:type attribute selects.
func (s *Schema) Named(name xml.Name) (*Type, bool) {
	if name.Space == xsdNamespace {
		return builtIn(name.Local), true
	}
	t, ok := s.types[name]
	return t, ok
}

// Child describes an element inside parent. It reports false if the schema does not allow it there.
func (s *Schema) Child(parent *Type, name xml.Name) (Child, bool) {
	if parent == nil {
		return Child{Name: name}, true
	}
	if i, ok := parent.indexes[name]; ok {
		return parent.Children[i], true
	}
	i, ok := parent.indexes[anyName]
	if !ok {
		return Child{}, false
	}
	child := parent.Children[i]
	child.Name = name
	if child.declaration.attributes["processContents"] != "skip" {
		child.Type = s.globals[name]
	}
	return child, true
}

var (
	stringType  = &Type{Text: "string"}
	lineType    = &Type{Text: "string", whiteSpace: "replace"}
	tokenType   = &Type{Text: "string", whiteSpace: "collapse"}
	numberType  = &Type{Text: "number", whiteSpace: "collapse"}
	integerType = &Type{Text: "integer", whiteSpace: "collapse"}
	booleanType = &Type{Text: "boolean", whiteSpace: "collapse"}

	integerNames = strings.Fields(`integer long int short byte unsignedLong unsignedInt unsignedShort unsignedByte
		positiveInteger negativeInteger nonPositiveInteger nonNegativeInteger`)
)

func builtIn(name string) *Type {
	switch name {
	case "anyType":
		return nil
	case "string", "anySimpleType":
		return stringType
	case "normalizedString":
		return lineType
	case "boolean":
		return booleanType
	case "decimal", "float", "double":
		return numberType
	}
	if slices.Contains(integerNames, name) {
		return integerType
	}
	return tokenType
}
