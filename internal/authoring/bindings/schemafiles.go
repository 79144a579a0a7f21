package bindings

import (
	"fmt"
	"html"
	"regexp"
	"slices"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

// validate adds a step that validates messages against the schemas of the given types.
func (b *stepBuilder) validate(types roots) {
	if len(types) == 0 {
		b.needsFor(missingSchemas, "validated messages against XSD schemas that are unknown; %s, or add an xsd step", importSchemas)
		return
	}
	var schemas, files []string
	for _, r := range types {
		if len(types.named(r.MessageType())) > 1 {
			b.needsFor(causeSchema.of(r.MessageType()), "several schemas could validate message type %s; import only the deployed one", shortened(r.MessageType()))
			return
		}
		if slices.Contains(schemas, b.c.schemas.path(r.Schema)) {
			continue
		}
		for _, s := range withImports(r.Schema) {
			if err := b.c.writeSchema(s); err != nil {
				b.needsFor(causeSchema.of(s.TypeName), "schema %s cannot validate messages: %v", shortened(s.TypeName), err)
				return
			}
			files = append(files, b.c.schemas.path(s))
		}
		schemas = append(schemas, b.c.schemas.path(r.Schema))
	}
	slices.Sort(files)
	b.add(step("xsd", mapping("schemas", schemas), slices.Compact(files)...))
}

// withImports returns a schema and all that it refers to.
func withImports(s *biztalk.Schema) []*biztalk.Schema {
	all := []*biztalk.Schema{s}
	for i := 0; i < len(all); i++ {
		for _, imported := range all[i].Imports {
			if imported.Schema != nil && !slices.Contains(all, imported.Schema) {
				all = append(all, imported.Schema)
			}
		}
	}
	return all
}

// stem returns a schema's unique file name. It cannot depend on the content, because schemas may
// refer to each other.
func (s *schemaSet) stem(schema *biztalk.Schema) string {
	if s.stems[schema] == "" {
		s.stems[schema] = s.takenStems.of(typeName(schema.TypeName), "schema")
	}
	return s.stems[schema]
}

func (s *schemaSet) path(schema *biztalk.Schema) string { return "schemas/" + s.stem(schema) + ".xsd" }

var schemaLocation = regexp.MustCompile(`\sschemaLocation\s*=\s*("[^"]*"|'[^']*')`)

// writeSchema generates a schema's file, with references to the generated files of its imports.
func (c *converter) writeSchema(s *biztalk.Schema) error {
	files := map[string]string{}
	for _, imported := range s.Imports {
		if imported.Schema != nil {
			files[imported.Location] = c.schemas.stem(imported.Schema) + ".xsd"
		} else if imported.Location != "" {
			return fmt.Errorf("it refers to %s, which %w; import that too", shortened(imported.Location), biztalk.ErrNotFound)
		}
	}
	content := schemaLocation.ReplaceAllFunc(s.Content, func(attribute []byte) []byte {
		quoted := schemaLocation.FindSubmatch(attribute)[1]
		if file := files[html.UnescapeString(string(quoted[1:len(quoted)-1]))]; file != "" {
			return []byte(` schemaLocation="` + file + `"`)
		}
		return attribute
	})
	_, err := c.generated.add("schemas", c.schemas.stem(s), ".xsd", content)
	return err
}
