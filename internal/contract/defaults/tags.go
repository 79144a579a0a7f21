package defaults

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/invopop/jsonschema"
)

// Mark adds the tags of the struct t, such as defaults:"0.6=30s", to its schema. A tag that ends in
// ",legacy" also sets [LegacyKeyword]. A [Row] that the schema already has overrides the tag's values.
func Mark(s *jsonschema.Schema, t reflect.Type) error {
	for _, f := range reflect.VisibleFields(t) {
		tag, isLegacy := strings.CutSuffix(f.Tag.Get(Key), ",legacy")
		// Other libraries use this tag's name too.
		if !slices.ContainsFunc(Versions, func(v string) bool { return strings.HasPrefix(tag, v+"=") }) {
			continue
		}
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		property, ok := s.Properties.Get(name)
		if !ok {
			continue // the adapter embeds a shared struct, and has removed this property
		}
		row, err := parseRow(tag, property)
		if err != nil {
			return fmt.Errorf("`defaults` tag on %s.%s: %w", t, f.Name, err)
		}
		if property.Extras == nil {
			property.Extras = map[string]any{}
		}
		own, _ := property.Extras[Keyword].(Row)
		maps.Copy(row, own)
		property.Extras[Keyword] = row
		if isLegacy {
			property.Extras[LegacyKeyword] = true
		}
	}
	return nil
}

func parseRow(tag string, property *jsonschema.Schema) (Row, error) {
	row := Row{}
	for entry := range strings.SplitSeq(tag, ",") {
		version, text, _ := strings.Cut(entry, "=")
		if version == Implied || !slices.Contains(Versions, version) {
			return nil, fmt.Errorf("got %q, want VERSION=VALUE for a known version other than %s", entry, Implied)
		}
		value, err := parseValue(text, property)
		if err != nil {
			return nil, err
		}
		row[version] = value
	}
	return row, nil
}

func parseValue(text string, property *jsonschema.Schema) (any, error) {
	switch property.Type {
	case "boolean":
		return strconv.ParseBool(text)
	case "integer":
		return strconv.ParseInt(text, 10, 64)
	case "number":
		return strconv.ParseFloat(text, 64)
	case "array", "object":
		return nil, fmt.Errorf("the property is an %s, want a string, number or boolean", property.Type)
	}
	if len(property.Enum) > 0 && !slices.Contains(property.Enum, any(text)) {
		return nil, fmt.Errorf("got %q, want one of %v", text, property.Enum)
	}
	return text, nil
}
