package defaults

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/invopop/jsonschema"
)

// Mark makes the latest value in each tag of the struct t, such as defaults:"0.6=30s", the default in
// its schema.
func Mark(s *jsonschema.Schema, t reflect.Type) error {
	for _, f := range reflect.VisibleFields(t) {
		byVersion := map[string]string{}
		for entry := range strings.SplitSeq(f.Tag.Get("defaults"), ",") {
			version, text, _ := strings.Cut(entry, "=")
			byVersion[version] = text
		}
		text := latest(byVersion)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		property, ok := s.Properties.Get(name)
		if text == "" || !ok {
			continue
		}
		value, err := parseValue(text, property)
		if err != nil {
			return fmt.Errorf("`defaults` tag on %s.%s: %w", t, f.Name, err)
		}
		property.Default = value
	}
	return nil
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
