package stylesheet

import (
	"cmp"
	"encoding/xml"
	"regexp"
)

// Schema is an XML Schema with the schemas that it imports and includes.
type Schema struct {
	Files Bundle
	// Roots lists the global elements of the schema and of those that it includes. Imported schemas
	// are left out, because they define other message types.
	Roots []xml.Name
}

// LoadSchema reads the schema at path in files, and all that it refers to.
func LoadSchema(path string, files map[string][]byte) (*Schema, error) {
	s := &Schema{}
	var err error
	if s.Files, err = load(path, files, s.visitor("", true)); err != nil {
		return nil, err
	}
	return s, nil
}

// needlessEscape matches an escaped backslash, or an escape that .NET accepts in a pattern and libxml2 does not.
var needlessEscape = regexp.MustCompile(`(\\\\)|\\([ !"#$%&',/:;<=>@~])`)

// visitor returns the visitor for a schema. One without a target namespace adopts inherited.
func (s *Schema) visitor(inherited string, hasRoots bool) visitor {
	return func(d *document, link linker) error {
		root := d.elements[0]
		if !root.is(xsdNamespace, "schema") {
			return root.errorf("the root element is <%s>, not <xs:schema>", root.Local)
		}
		target := cmp.Or(root.value("targetNamespace"), inherited)
		for _, e := range d.elements {
			err := refuseBase(e)
			switch {
			case err != nil:
			case e.is(xsdNamespace, "import"):
				err = d.relink(e, "schemaLocation", link, s.visitor("", false))
			case e.is(xsdNamespace, "include", "redefine"):
				err = d.relink(e, "schemaLocation", link, s.visitor(target, hasRoots))
			case e.is(xsdNamespace, "pattern"):
				for _, a := range e.attributes {
					d.set(a, needlessEscape.ReplaceAllString(a.value, "$1$2"))
				}
			case e.is(xsdNamespace, "element") && e.depth == 1 && hasRoots:
				s.Roots = append(s.Roots, xml.Name{Space: target, Local: e.value("name")})
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
}
