package main

import (
	"encoding/json"

	"github.com/fairlead-io/fairlead/runtime/config"
)

type object = map[string]any

// editorSchema is the schema of deployment files as they are written. Validation needs none of these
// additions, because it runs after variables and tables have been expanded.
func editorSchema() ([]byte, error) {
	data, err := config.DeploymentSchema()
	if err != nil {
		return nil, err
	}
	var root object
	if err := json.Unmarshal(data, &root); err != nil {
		return nil, err
	}
	allowExpansions(root)
	root["$defs"] = object{
		"substitution": object{"type": "string", "pattern": `\$\{(row|var)[:}]`},
		"for_each":     object{"type": "string", "description": "Table for each of whose rows this list entry is repeated."},
		"repeated_entry": object{
			"type":                 "object",
			"required":             []string{"for_each", "entry"},
			"additionalProperties": false,
			"properties": object{
				"for_each": definition("for_each"),
				"entry":    object{"description": "The list entry. It can contain ${row} for the row's key, and ${row:COLUMN}."},
			},
		},
	}
	data, err = json.MarshalIndent(root, "", "  ")
	return append(data, '\n'), err
}

func definition(name string) object { return object{"$ref": "#/$defs/" + name} }

// allowExpansions lets a substitution stand for any setting, and a list have repeated entries.
func allowExpansions(s object) {
	properties, _ := s["properties"].(object)
	for _, property := range properties {
		if property, ok := property.(object); ok {
			allowExpansions(property)
			allowAlternative(property, "substitution")
		}
	}
	if values, ok := s["additionalProperties"].(object); ok {
		allowExpansions(values)
	}
	item, ok := s["items"].(object)
	if !ok {
		return
	}
	allowExpansions(item)
	if keys, isMapping := item["properties"].(object); !isMapping {
		allowAlternative(item, "repeated_entry")
	} else if keys["for_each"] == nil {
		keys["for_each"] = definition("for_each")
	}
}

// allowAlternative makes a schema also accept the values of a definition. Its annotations and the keywords
// for mappings and lists stay in place, where editors find them.
func allowAlternative(s object, name string) {
	own := object{}
	for _, keyword := range []string{"type", "enum", "pattern"} {
		if value, ok := s[keyword]; ok {
			own[keyword] = value
			delete(s, keyword)
		}
	}
	if len(own) > 0 {
		s["anyOf"] = []any{own, definition(name)}
	}
}
