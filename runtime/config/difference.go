package config

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/linediff"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const (
	// longestValue is the maximum number of characters of a value in a sentence.
	longestValue = 80
	// longestPair is the combined length of an old and a new value above which they get their own lines.
	longestPair = 60
)

// sectionNouns maps each section to the noun for its entries.
var sectionNouns = map[string]string{
	"hosts": "host", "receive_locations": "receive location", "send_ports": "send port", "counters": "counter", "adapters": "pin of adapter",
	"routes": "route",
}

// Difference describes each difference between two deployments in a line. It omits the values of
// secret properties, and all values of endpoints whose adapter is unknown here. A nil deployment
// counts as empty. The indented lines of a line diff follow the change of a long value.
func Difference(before, after *Deployment, adapters map[string]AdapterFacts) ([]string, error) {
	c := comparison{adapters: adapters, schemas: map[string]*schema{}}
	return c.deployments(before, after)
}

// DifferenceWithFiles is like [Difference], but also shows the changed lines of the mappings and
// schemas in the steps' files. It is for users who may download those files.
func DifferenceWithFiles(before, after *Deployment, adapters map[string]AdapterFacts) ([]string, error) {
	c := comparison{adapters: adapters, schemas: map[string]*schema{}, showsFiles: true}
	return c.deployments(before, after)
}

func (c *comparison) deployments(before, after *Deployment) ([]string, error) {
	was, err := plainDeployment(before)
	if err != nil {
		return nil, err
	}
	is, err := plainDeployment(after)
	if err != nil {
		return nil, err
	}
	for _, section := range []string{"hosts", "receive_locations", "send_ports", "counters", "adapters"} {
		c.section(section, object(was, section), object(is, section))
	}
	c.section("routes", routesByName(was["routes"]), routesByName(is["routes"])) // order is irrelevant, because all matching routes apply
	c.notify(object(was, notifyKey), object(is, notifyKey))
	c.files(before, after)
	return c.lines, nil
}

// routesByName indexes routes by name, or else by condition. If that key is empty or already
// used, the route's position is the key.
func routesByName(list any) map[string]any {
	routes, _ := list.([]any)
	named := make(map[string]any, len(routes))
	for i, r := range routes {
		route, _ := r.(map[string]any)
		name, _ := route["name"].(string)
		if name == "" {
			name, _ = route["when"].(string)
		}
		if name == "" || named[name] != nil {
			name = strconv.Itoa(i + 1)
		}
		named[name] = route
	}
	return named
}

func plainDeployment(d *Deployment) (map[string]any, error) {
	if d == nil {
		return map[string]any{}, nil
	}
	data, err := json.Marshal(d)
	if err != nil {
		return nil, fmt.Errorf("compare deployments: %w", err)
	}
	var plain map[string]any
	return plain, json.Unmarshal(data, &plain)
}

// comparison collects the differences.
type comparison struct {
	adapters map[string]AdapterFacts
	schemas  map[string]*schema // compiled once, by section and adapter; nil: not known
	lines    []string

	showsFiles bool
}

// entry compares two hosts, locations or ports of one name.
func (c *comparison) entry(of, section string, was, is map[string]any) {
	for _, key := range unionKeys(was, is) {
		if key == forEachKey || key == "name_pattern" { // they say only how the entry was written
			continue
		}
		if slices.Contains(stepKeys, key) {
			c.steps(of+": "+strings.ReplaceAll(strings.TrimSuffix(key, "steps"), "_", " "), was[key], is[key])
			continue
		}
		show, old, current := shown, was[key], is[key]
		if key == "endpoint" && !reflect.DeepEqual(old, current) {
			show, old, current = c.showOf(section, was, is), c.concealEndpoint(section, was), c.concealEndpoint(section, is)
		}
		c.compare(of+": ", key, old, current, show)
	}
}

// showOf returns a function that reports whether a property of the endpoint may be shown.
func (c *comparison) showOf(section string, entries ...map[string]any) func(path string) bool {
	var schemas []*schema
	for _, entry := range entries {
		adapter, _ := entry["adapter"].(string)
		schemas = append(schemas, c.schemaOf(section, adapter))
	}
	return showUnlessSecret(schemas...)
}

// showUnlessSecret returns a function that reports whether all schemas allow a value to be shown. A
// nil schema allows nothing. The first segment of a path is the key that the schemas describe.
func showUnlessSecret(schemas ...*schema) func(path string) bool {
	return func(path string) bool {
		segments := strings.Split(path, ".")[1:]
		return !slices.ContainsFunc(schemas, func(s *schema) bool {
			if s == nil {
				return true
			}
			for i := range segments {
				if isConfidential(subschema(s.raw, segments[:i+1]...), s.raw) {
					return true
				}
			}
			return hasConfidential(subschema(s.raw, segments...), s.raw, maxSchemaDepth)
		})
	}
}

// maxSchemaDepth limits the search in a schema, which may be recursive.
const maxSchemaDepth = 6

func isConfidential(about, root map[string]any) bool {
	return isSecret(about, root) || about[protocol.CommandKeyword] == true
}

// hasConfidential reports whether a list or mapping can contain a value that must not be shown.
func hasConfidential(about, root map[string]any, depth int) bool {
	if about = resolveRef(root, about); about == nil || depth == 0 {
		return about != nil
	}
	inner := []map[string]any{object(about, "items"), object(about, "additionalProperties")}
	for _, name := range properties(about) {
		inner = append(inner, object(object(about, "properties"), name))
	}
	return isConfidential(about, root) || slices.ContainsFunc(inner, func(s map[string]any) bool { return hasConfidential(s, root, depth-1) })
}

// schemaOf is an adapter's schema for endpoints of the section, nil if none can be used.
func (c *comparison) schemaOf(section, adapter string) *schema {
	key := section + " " + adapter
	if s, known := c.schemas[key]; known {
		return s
	}
	data := c.adapters[adapter].ReceiveSchema
	if section == "send_ports" {
		data = c.adapters[adapter].SendSchema
	}
	var s *schema
	if len(data) > 0 {
		s, _ = compileSchema(data) // invalid schemas are reported by the endpoint check
	}
	c.schemas[key] = s
	return s
}

func shown(string) bool { return true }

// compare descends to the innermost values that differ.
func (c *comparison) compare(of, path string, was, is any, show func(path string) bool) {
	if reflect.DeepEqual(revealed(was), revealed(is)) {
		return
	}
	old, wasSection := was.(map[string]any)
	current, isSection := is.(map[string]any)
	if wasSection && isSection {
		for _, key := range unionKeys(old, current) {
			c.compare(of, path+"."+key, old[key], current[key], show)
		}
		return
	}
	oldList, wasList := was.([]any)
	list, isList := is.([]any)
	if wasList && isList && len(oldList) == len(list) && !hasShifted(oldList, list) {
		for i := range list {
			c.compare(of, path+"."+strconv.Itoa(i), oldList[i], list[i], show)
		}
		return
	}
	before := displayed(was, "")
	after := displayed(is, "")
	switch {
	case !show(path), was != nil && is != nil && before == after: // the difference is secret
		c.lines = append(c.lines, of+path+" has changed")
	case len(before)+len(after) > longestPair, strings.Contains(before+after, "\n"):
		c.lines = append(c.lines, of+path+" has changed")
		c.lineDiff(displayed(was, "  "), displayed(is, "  "))
	case was == nil:
		c.lines = append(c.lines, of+path+" is "+brief(is)+", was not set")
	case is == nil:
		c.lines = append(c.lines, of+path+" is no longer set, was "+brief(was))
	default:
		c.lines = append(c.lines, of+path+" is "+brief(is)+", was "+brief(was))
	}
}

// hasShifted reports whether an entry has moved. Comparing by position would then pair unrelated entries.
func hasShifted(was, is []any) bool {
	for i, entry := range is {
		isEntry := func(other any) bool { return reflect.DeepEqual(other, entry) }
		if !isEntry(was[i]) && slices.ContainsFunc(was, isEntry) {
			return true
		}
	}
	return false
}

func (c *comparison) lineDiff(before, after string) {
	c.lines = append(c.lines, linediff.Of(mask.Text(before), mask.Text(after))...)
}

// displayed formats a value without its secrets. With an indent, lists and mappings take several lines.
func displayed(v any, indent string) string {
	if c, ok := v.(concealed); ok {
		v = c.shown
	}
	text, ok := v.(string)
	if !ok && v != nil {
		var b strings.Builder
		e := json.NewEncoder(&b)
		e.SetEscapeHTML(false) // conditions have && and >
		e.SetIndent("", indent)
		if e.Encode(v) != nil {
			return "another value"
		}
		text = strings.TrimSuffix(b.String(), "\n")
	}
	return credential.HideURLs(text)
}

// brief formats a value for a sentence, truncating long ones.
func brief(v any) string {
	return plaintext.Fit(cmp.Or(displayed(v, ""), "empty"), longestValue)
}

func unionKeys(a, b map[string]any) []string {
	keys := append(sortedKeys(a), sortedKeys(b)...)
	slices.Sort(keys)
	return slices.Compact(keys)
}
