package config

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"go.yaml.in/yaml/v3"
)

// typeRemedy suggests how to write the intended value with the right type. If the schema would reject
// that value too, it says which values are allowed.
func typeRemedy(want []string, v any, written string, s *schema) string {
	remedy, converted := convert(want, v, written, s.raw)
	if converted == nil || s.compiled == nil {
		return remedy
	}
	found, _ := s.violations(converted) // without a result, the remedy stands
	if len(found) == 0 {
		return remedy
	}
	switch k := found[0].kind.(type) {
	case *kind.Enum:
		if v == false && slices.Contains(k.Want, "none") {
			return `use "none"`
		}
		if len(found[0].at) > 0 {
			return "use a list with any of " + alternatives(k.Want)
		}
		return "use " + alternatives(k.Want)
	case *kind.Minimum:
		return "use " + number(k.Want) + " or more, without quotes"
	case *kind.Maximum:
		return "use " + number(k.Want) + " or less, without quotes"
	}
	return exampleRemedy(s.raw)
}

func alternatives(values []any) string {
	words := make([]string, len(values))
	for i, v := range values {
		words[i] = fmt.Sprint(v)
		if text, ok := v.(string); ok {
			words[i] = strconv.Quote(text)
		}
	}
	return strings.Join(words, " or ")
}

var (
	booleanWords = map[string]bool{"yes": true, "on": true, "true": true, "y": true, "no": false, "off": false, "false": false, "n": false}
	decimalText  = regexp.MustCompile(`^-?[0-9]{1,15}(\.[0-9]+)?$`)
)

// convert returns how to give a value a wanted type, and the resulting value if that is known.
func convert(want []string, v any, written string, sub map[string]any) (remedy string, converted any) {
	text, isText := v.(string)
	_, isList := v.([]any)
	_, isMap := v.(map[string]any)
	secret := sub["writeOnly"] == true
	has := func(t string) bool { return slices.Contains(want, t) }
	switch {
	case isText && has("boolean"):
		if b, ok := booleanWords[strings.ToLower(text)]; ok {
			return fmt.Sprint("use ", b, " without quotes"), b
		}
	case isText && (has("integer") || has("number")):
		if decimalText.MatchString(text) && !secret {
			n, _ := strconv.ParseFloat(text, 64)
			return "use " + strconv.FormatFloat(n, 'f', -1, 64) + " without quotes", n
		}
	case isText && has("array") && !secret:
		return asList(text)
	case has("object"):
		return "put its keys on indented lines below it", nil
	case !has("string"), isMap:
	case isList:
		return "use a single value, without brackets", nil
	case secret:
		return "put it in quotes", nil
	case isDuration(sub):
		return "add the unit, as in " + written + "s", written + "s"
	default:
		return `put it in quotes: "` + written + `"`, written
	}
	return "", nil
}

// asList quotes each item, which is valid in every file format and for any text.
func asList(text string) (remedy string, items []any) {
	parts := []string{text}
	if !strings.ContainsAny(text, "{[") { // a pattern's comma separates nothing
		parts = strings.Split(text, ",")
	}
	for i, part := range parts {
		part = strings.TrimSpace(part)
		items = append(items, part)
		parts[i] = strconv.Quote(part)
	}
	return "use [" + strings.Join(parts, ", ") + "]", items
}

// literal formats a value for a hint. A string gets quotes if YAML would read it as something else.
func literal(v any) string {
	text, isText := v.(string)
	if !isText {
		return fmt.Sprint(v)
	}
	var parsed any
	if yaml.Unmarshal([]byte(text), &parsed) != nil || parsed != v {
		return strconv.Quote(text)
	}
	return text
}
