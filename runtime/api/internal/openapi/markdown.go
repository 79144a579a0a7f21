package openapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/invopop/jsonschema"
)

// Markdown returns the routes and the types as sections of the reference page.
func (d *Document) Markdown() string {
	var b strings.Builder
	b.WriteString("## Routes\n")
	for _, t := range d.Tags {
		fmt.Fprintf(&b, "\n### %s\n\n| Route | Role | Purpose | Request | Response |\n|---|---|---|---|---|\n", t.Name)
		for path, methods := range d.Paths.FromOldest() {
			for _, method := range slices.Sorted(maps.Keys(methods)) {
				if o := methods[method]; o.Tags[0] == t.Name {
					row(&b, "`"+strings.ToUpper(method)+" "+path+"`", o.Role, o.Summary+" "+o.Description, requestCell(o), responseCell(o))
				}
			}
		}
	}
	b.WriteString("\n## Types\n\nA field in **bold** is required in a request, and always present in a response. Times are in RFC 3339 format.\n")
	for _, name := range slices.Sorted(maps.Keys(d.Components.Schemas)) {
		writeType(&b, name, d.Components.Schemas[name])
	}
	return b.String()
}

func writeType(b *strings.Builder, name string, s *jsonschema.Schema) {
	// The prefix keeps a type's anchor apart from that of a section with the same name.
	fmt.Fprintf(b, "\n### Type %s\n\n%s\n", name, s.Description)
	if s.Type == "array" {
		return
	}
	b.WriteString("\n| Field | Type | Description |\n|---|---|---|\n")
	previous := ""
	for p := s.Properties.Oldest(); p != nil; p = p.Next() {
		field, description := "`"+p.Key+"`", p.Value.Description
		if slices.Contains(s.Required, p.Key) {
			field = "**" + field + "**"
		}
		if description != "" && description == previous {
			description = "See above."
		}
		previous = p.Value.Description
		row(b, field, typeCell(p.Value), description)
	}
}

var cellEscaper = strings.NewReplacer("|", `\|`)

func row(b *strings.Builder, cells ...string) {
	for _, cell := range cells {
		b.WriteString("| " + cellEscaper.Replace(strings.TrimSpace(cell)) + " ")
	}
	b.WriteString("|\n")
}

func requestCell(o *operation) string {
	var lines []string
	if hasFields(o) {
		lines = append(lines, typeCell(o.Body.Content[jsonType].Schema))
	}
	for _, p := range o.Parameters {
		switch p.In {
		case "header":
			lines = append(lines, fmt.Sprintf("Header `%s`: %s", p.Name, p.Description))
		case "query":
			var values []string
			for _, v := range p.Schema.Enum {
				values = append(values, fmt.Sprint(v))
			}
			lines = append(lines, fmt.Sprintf("`?%s=%s` %s", p.Name, strings.Join(values, "|"), strings.TrimPrefix(p.Description, "`"+p.Name+"` ")))
		}
	}
	return strings.Join(lines, "<br>")
}

func responseCell(o *operation) string {
	var kinds []string
	content := o.Responses["200"].Content
	for _, kind := range slices.Sorted(maps.Keys(content)) {
		switch s := content[kind].Schema; {
		case kind != jsonType:
			kinds = append(kinds, "`"+kind+"`")
		case s.Type == "object" && s.Properties.Len() == 0 && s.AdditionalProperties == nil:
			kinds = append(kinds, "`{}`")
		default:
			kinds = append(kinds, typeCell(s))
		}
	}
	return strings.Join(kinds, " or ")
}

func typeCell(s *jsonschema.Schema) string {
	switch name := strings.TrimPrefix(s.Ref, schemaPrefix); {
	case name != "":
		return fmt.Sprintf("[%s](#type-%s)", name, strings.ToLower(name))
	case s.Items != nil:
		return "list of " + typeCell(s.Items)
	case s.AdditionalProperties != nil && s.Properties == nil:
		return "map of " + typeCell(s.AdditionalProperties)
	case s.Format == "date-time":
		return "time"
	case s.ContentEncoding != "":
		return s.ContentEncoding + " string"
	case s.Type == "":
		return "any"
	}
	return s.Type
}
