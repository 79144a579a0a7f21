package convert

import (
	"encoding/xml"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/xsdtypes"
	"github.com/fairlead-io/fairlead/sdk"
)

func (s settings) loadSchemas(files map[string][]byte) (schemas []*xsdtypes.Schema, _ error) {
	for _, name := range s.Schemas {
		schema, err := xsdtypes.Load(path.Clean(name), files)
		if err != nil {
			return nil, sdk.PropertyErrorf("schemas", "%v", err)
		}
		schemas = append(schemas, schema)
	}
	return schemas, nil
}

// checkSchemas loads the schemas, and warns of the content that they do not describe.
func (s settings) checkSchemas(files map[string][]byte) error {
	schemas, err := s.loadSchemas(files)
	var open []string
	for _, schema := range schemas {
		open = append(open, schema.Open...)
	}
	if len(open) == 0 || s.OtherRepeats != "" || os.Getenv(checkwarning.Env) == "" {
		return err
	}
	slices.Sort(open)
	open = slices.Compact(open)
	const maxNames = 30
	if more := len(open) - maxNames; more > 0 {
		open = append(open[:maxNames], fmt.Sprintf("and %d more", more))
	}
	return sdk.PropertyErrorf("schemas", "%scannot derive arrays and types inside the elements that allow any content (%s); "+
		"list the elements that you read there in arrays and types, and set other_repeats to fail or array for the rest",
		checkwarning.Prefix, strings.Join(open, ", "))
}

// schemaCursor follows a document through its schema.
type schemaCursor struct {
	schemas []*xsdtypes.Schema
	scanner *xmlscan.Scanner
	schema  *xsdtypes.Schema // the one that declares the root
	path    []*xsdtypes.Type // of the open elements
}

func expandedName(n xmlscan.Name) xml.Name { return xml.Name{Space: n.Space, Local: string(n.Local)} }

// enter returns the declaration of the element that starts with t. It is empty without schemas.
func (c *schemaCursor) enter(t *xmlscan.Token) (xsdtypes.Child, error) {
	if len(c.schemas) == 0 {
		return xsdtypes.Child{}, nil
	}
	c.path = c.path[:c.scanner.Depth()-1]
	child, ok := c.find(expandedName(t.Name))
	if !ok {
		return child, fmt.Errorf("the schema does not declare <%s> with the namespace %q at this position; correct the document, or check schemas", t.Name.Local, t.Name.Space)
	}
	for _, a := range t.Attrs {
		if a.Name.Space != schemaInstanceNamespace || string(a.Name.Local) != "type" {
			continue
		}
		name := xsdtypes.ResolveName(c.scanner, string(a.AppendValue(nil)))
		named, ok := c.schema.Named(name)
		if !ok && child.Type != nil {
			return child, fmt.Errorf("the schema does not define the xsi:type %.100q of <%s>; import the schema that does", name.Local, t.Name.Local)
		}
		child.Type = named
	}
	c.path = append(c.path, child.Type)
	return child, nil
}

func (c *schemaCursor) find(name xml.Name) (xsdtypes.Child, bool) {
	if len(c.path) > 0 {
		return c.schema.Child(c.path[len(c.path)-1], name)
	}
	// After a split, the root is an element that the schema may declare only inside another.
	type lookup func(*xsdtypes.Schema, xml.Name) (*xsdtypes.Type, bool)
	for _, find := range []lookup{(*xsdtypes.Schema).Global, (*xsdtypes.Schema).Local} {
		for _, c.schema = range c.schemas {
			if t, ok := find(c.schema, name); ok {
				return xsdtypes.Child{Name: name, Type: t}, true
			}
		}
	}
	return xsdtypes.Child{}, false
}

// derivedKind returns the value of the types setting that a schema's type stands for.
func derivedKind(t *xsdtypes.Type) string {
	switch {
	case t.Text != "":
		return t.Text
	case t.Mixed:
		return "mixed"
	case t.Alternates:
		return "sequence"
	}
	return "" // unlike object, this never loses the order of the children
}

// missingArrays returns an empty array for each child that can repeat, but does not occur.
func (r *elementReader) missingArrays(e *element, groups map[string][]member) (members []member, _ error) {
	size := 0
	add := func(key string) {
		if groups[key] == nil {
			groups[key] = []member{}
			members = append(members, member{key: key, json: jsonArray(nil)})
			size += len(key)
		}
	}
	for _, selector := range r.settings.Arrays {
		if parent, key, ok := strings.Cut(selector, "/"); ok && parent == e.key {
			add(key)
		}
	}
	if e.declared == nil {
		return members, nil
	}
	for _, child := range e.declared.Children {
		key := r.prefixes[child.Name.Space] + child.Name.Local
		if found := groups[key]; len(found) > 0 && found[0].namespace != child.Name.Space {
			return nil, e.sharedKeyError(key, found[0].namespace, child.Name.Space)
		}
		if child.Repeats && !child.IsWildcard() {
			add(key)
		}
	}
	return members, r.size.add(size, 0)
}

func (e *element) sharedKeyError(key, namespace, other string) error {
	return fmt.Errorf("<%s> can have <%s> in both the namespaces %q and %q; give one of them a prefix in namespaces", e.key, key, namespace, other)
}
