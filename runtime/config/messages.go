package config

import (
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// wrongValue returns a wrong value's problem and remedy. It omits the values of secrets. written is
// the value as the user typed it.
func wrongValue(k jsonschema.ErrorKind, v any, written string, s *schema) (problem, remedy string) {
	sub := s.raw
	secret := sub["writeOnly"] == true
	is := "is " + describe(v, written)
	if s, ok := v.(string); ok {
		is = "is " + quoted(s)
	}
	if secret {
		is = "has a value"
	}
	switch k := k.(type) {
	case *kind.Type:
		if v == nil {
			return "has no value", "specify " + wanted(k.Want, sub) + ", or remove the key"
		}
		if !secret {
			is = "is " + describe(v, written)
		}
		return is + ", want " + wanted(k.Want, sub), typeRemedy(k.Want, v, written, s)
	case *kind.Enum:
		return enumProblem(k, v, is)
	case *kind.Const:
		return is, fmt.Sprintf("use %v", k.Want)
	case *kind.Pattern:
		if isDuration(sub) {
			return is + ", want a duration", "for example, " + examples(sub, "30s")
		}
		if k.Want == windowPattern {
			return is + ", want a daily time window", "for example, " + examples(sub, "22:00-04:00")
		}
		return is + ", which does not match " + k.Want, exampleRemedy(sub)
	case *kind.MinLength:
		if v == "" {
			return "is empty", "specify a value" + ofExample(sub)
		}
		return fmt.Sprintf("has %d characters, want %d or more", k.Got, k.Want), ""
	case *kind.MaxLength:
		return fmt.Sprintf("has %d characters, want %d or fewer", k.Got, k.Want), ""
	case *kind.MinItems:
		if k.Got == 0 {
			return "is empty", "list at least " + strconv.Itoa(k.Want) + descriptionOf(sub)
		}
		return fmt.Sprintf("has %d entries, want %d or more", k.Got, k.Want), ""
	case *kind.MaxItems:
		return fmt.Sprintf("has %d entries, want %d or fewer", k.Got, k.Want), ""
	case *kind.UniqueItems:
		return fmt.Sprintf("entries %d and %d are the same", k.Duplicates[0]+1, k.Duplicates[1]+1), "remove one of them"
	case *kind.Minimum:
		return measured(written, secret) + ", want " + number(k.Want) + " or more", ""
	case *kind.Maximum:
		return measured(written, secret) + ", want " + number(k.Want) + " or less", ""
	case *kind.ExclusiveMinimum:
		return measured(written, secret) + ", want more than " + number(k.Want), ""
	case *kind.ExclusiveMaximum:
		return measured(written, secret) + ", want less than " + number(k.Want), ""
	}
	if secret {
		return "does not match the schema", ""
	}
	return strings.ReplaceAll(k.LocalizedString(english), "'", `"`), ""
}

func measured(written string, secret bool) string {
	if secret {
		return "has a value"
	}
	return "is " + written
}

func enumProblem(k *kind.Enum, v any, is string) (problem, remedy string) {
	var words []string
	for _, w := range k.Want {
		words = append(words, fmt.Sprint(w))
	}
	want := list(words)
	if len(words) > 1 {
		want = "one of " + want
	}
	s, _ := v.(string)
	if s != "" && is != "has a value" {
		if meant := didYouMean(s, words); meant != "" {
			return is + ", want " + want, "did you mean " + literal(meant) + "?"
		}
	}
	return is + ", want " + want, ""
}

func number(r *big.Rat) string {
	f, _ := r.Float64()
	return strconv.FormatFloat(f, 'f', -1, 64)
}

func isDuration(sub map[string]any) bool {
	p, _ := sub["pattern"].(string)
	return strings.Contains(p, "(ns|us|µs|ms|s|m|h)")
}

// wanted names the types that a schema wants.
func wanted(types []string, sub map[string]any) string {
	names := map[string]string{
		"string": "a string", "integer": "a whole number", "number": "a number", "boolean": "true or false",
		"array": "a list", "object": "a mapping", "null": "nothing",
	}
	var out []string
	for _, t := range types {
		if t == "string" && isDuration(sub) {
			out = append(out, "a duration such as "+examples(sub, "30s"))
			continue
		}
		out = append(out, names[t])
	}
	return strings.Join(out, " or ")
}

func examples(sub map[string]any, otherwise string) string {
	all, _ := sub["examples"].([]any)
	if len(all) == 0 {
		return otherwise
	}
	words := make([]string, len(all))
	for i, e := range all {
		words[i] = literal(e)
	}
	return strings.Join(words, " or ")
}

func exampleRemedy(sub map[string]any) string {
	if e := examples(sub, ""); e != "" {
		return "for example, " + e
	}
	return strings.Trim(descriptionOf(sub), " ()")
}

func ofExample(sub map[string]any) string {
	if e := examples(sub, ""); e != "" {
		return " such as " + e
	}
	return descriptionOf(sub)
}

// descriptionOf returns the first sentence of the schema's description in parentheses, to append to a
// message.
func descriptionOf(sub map[string]any) string {
	about, _ := sub["description"].(string)
	if about == "" {
		return ""
	}
	about, _, _ = strings.Cut(about, ". ")
	return " (" + strings.TrimSuffix(about, ".") + ")"
}

// namePattern matches valid names of nodes, hosts, groups, locations, ports and clusters.
const namePattern = `^[a-z0-9][a-z0-9-]{0,62}$`

var (
	validName = regexp.MustCompile(namePattern)
	notOfName = regexp.MustCompile(`[^a-z0-9]+`)
)

// nameRemedy describes valid names, with a similar valid one as example.
func nameRemedy(name string) string {
	near := notOfName.ReplaceAllString(strings.ToLower(name), "-")
	near = strings.Trim(near[:min(len(near), 63)], "-")
	rule := "names have up to 63 lowercase letters, digits and dashes, and start with a letter or digit"
	if validName.MatchString(near) {
		return rule + ", such as " + near
	}
	return rule
}

// ValidName reports whether a node, cluster, host or endpoint may have the name.
func ValidName(name string) bool { return validName.MatchString(name) }
