package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"golang.org/x/text/language"
	"golang.org/x/text/message"
)

// schema is a JSON Schema in compiled and raw form.
type schema struct {
	compiled *jsonschema.Schema
	raw      map[string]any
}

// compileSchema compiles a JSON Schema (draft 2020-12 by default). External references are not
// allowed.
func compileSchema(data []byte) (*schema, error) {
	const url = "urn:fairlead:schema" // a relative one would need the working directory
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(data))
	if err != nil {
		return nil, fmt.Errorf("parse schema: %w", err)
	}
	raw, ok := doc.(map[string]any)
	if !ok {
		return nil, errors.New("parse schema: want a JSON object")
	}
	c := jsonschema.NewCompiler()
	c.DefaultDraft(jsonschema.Draft2020)
	c.UseLoader(jsonschema.SchemeURLLoader{})
	if err := c.AddResource(url, doc); err != nil {
		return nil, fmt.Errorf("read schema: %w", err)
	}
	compiled, err := c.Compile(url)
	if err != nil {
		return nil, fmt.Errorf("compile schema: %w", err)
	}
	return &schema{compiled, raw}, nil
}

// object returns the object under a key of a schema, nil if there is none.
func object(s map[string]any, key string) map[string]any {
	o, _ := s[key].(map[string]any)
	return o
}

// subschema returns the schema at a path of keys and indexes, or nil.
func subschema(root map[string]any, segments ...string) map[string]any {
	s := resolveRef(root, root)
	for _, segment := range segments {
		next := object(object(s, "properties"), segment)
		if next == nil {
			next = object(s, "additionalProperties")
		}
		if next == nil {
			next = object(s, "items")
		}
		s = resolveRef(root, next)
	}
	return s
}

// at returns the schema of the value at a path. Its compiled form is nil if only a condition leads there.
func (s *schema) at(p keyPath) *schema {
	c := s.compiled
	for _, segment := range p {
		if c == nil {
			break
		}
		c = cmp.Or(c.Ref, c)
		others, _ := c.AdditionalProperties.(*jsonschema.Schema)
		c = cmp.Or(c.Properties[segment], others, c.Items2020)
	}
	return &schema{c, subschema(s.raw, p...)}
}

// resolveRef follows a reference within the schema.
func resolveRef(root, s map[string]any) map[string]any {
	for range 8 { // guards against reference cycles
		ref, ok := s["$ref"].(string)
		if !ok || !strings.HasPrefix(ref, "#/") {
			return s
		}
		var at any = root
		for _, part := range strings.Split(ref[2:], "/") {
			m, _ := at.(map[string]any)
			at = m[part]
		}
		s, _ = at.(map[string]any)
	}
	return s
}

// properties returns a schema's sorted property names.
func properties(s map[string]any) []string {
	return sortedKeys(object(s, "properties"))
}

// withDefaults recursively sets the schema's defaults for keys that v lacks, creating nested
// mappings as needed.
func withDefaults(root, s, v map[string]any) map[string]any {
	s = resolveRef(root, s)
	for name := range object(s, "properties") {
		if _, ok := v[name]; ok {
			continue
		}
		sub := resolveRef(root, object(object(s, "properties"), name))
		if def, ok := sub["default"]; ok {
			v[name] = def
		} else if sub["properties"] != nil {
			v[name] = map[string]any{}
		}
	}
	for name, value := range v {
		section, ok := value.(map[string]any)
		if !ok {
			continue
		}
		sub := object(object(s, "properties"), name)
		if sub == nil {
			sub = object(s, "additionalProperties")
		}
		withDefaults(root, sub, section)
	}
	return v
}

// violation is one leaf of a validation error tree.
type violation struct {
	at   keyPath // relative to the validated value
	kind jsonschema.ErrorKind
}

// violations validates the value.
func (s *schema) violations(v any) ([]violation, error) {
	err := s.compiled.Validate(v)
	if err == nil {
		return nil, nil
	}
	var invalid *jsonschema.ValidationError
	if !errors.As(err, &invalid) {
		return nil, err
	}
	var out []violation
	var walk func(e *jsonschema.ValidationError)
	walk = func(e *jsonschema.ValidationError) {
		switch e.ErrorKind.(type) {
		case *kind.AnyOf, *kind.OneOf, *kind.Not, *kind.PropertyNames, *kind.Contains:
			// The causes describe alternatives, and the user may have intended none of them.
		default:
			if len(e.Causes) > 0 {
				for _, c := range e.Causes {
					walk(c)
				}
				return
			}
		}
		out = append(out, violation{at: e.InstanceLocation, kind: e.ErrorKind})
	}
	walk(invalid)
	return out, nil
}

var english = message.NewPrinter(language.English)

// check validates the value at base and adds findings for paths that have none yet. It returns
// the paths of invalid values and unknown keys.
func (d *document) check(s *schema, base keyPath, v any) ([]keyPath, error) {
	found, err := s.violations(v)
	if err != nil {
		return nil, err
	}
	// Unknown keys come first, because one may be a misspelling of a missing key.
	slices.SortStableFunc(found, func(a, b violation) int { return cmp.Compare(a.rank(), b.rank()) })
	var wrong []keyPath
	for _, f := range found {
		if d.isHandled(base.with(f.at...)) {
			wrong = append(wrong, base.with(f.at...))
			continue
		}
		wrong = append(wrong, d.explain(s, base, f)...)
	}
	return append(wrong, d.overflows(s, base, v)...), nil
}

// overflows rejects durations that overflow time.Duration.
func (d *document) overflows(s *schema, base keyPath, v any) (wrong []keyPath) {
	eachText(s.raw, s.raw, v, base, func(sub map[string]any, text string, at keyPath) {
		if !isDuration(sub) || d.isHandled(at) || d.isSuspect(at) {
			return
		}
		if refs, err := references(text); err != nil || len(refs) > 0 {
			return
		}
		if _, err := time.ParseDuration(text); err != nil {
			d.errorf(at, "use "+longest+" or less", "is %s, which exceeds the maximum duration", quoted(text))
			d.suspect(at)
			wrong = append(wrong, at)
		}
	})
	return wrong
}

// longest is the longest duration in whole hours: 292 years.
const longest = "2562047h"

func (v violation) rank() int {
	if _, ok := v.kind.(*kind.AdditionalProperties); ok {
		return 0
	}
	return 1
}

// suspect marks a value as invalid or misspelled, so that rules that depend on it are skipped.
func (d *document) suspect(p keyPath) {
	if d.suspects == nil {
		d.suspects = map[string]bool{}
	}
	d.suspects[joined(p)] = true
}

// isSuspect reports whether the value or a section around it is marked as wrong.
func (d *document) isSuspect(p keyPath) bool {
	for n := len(p); n > 0; n-- {
		if d.suspects[joined(p[:n])] {
			return true
		}
	}
	return false
}

// handle suppresses further findings for a value and its descendants.
func (d *document) handle(p keyPath) {
	if d.handled == nil {
		d.handled = map[string]bool{}
	}
	d.handled[joined(p)] = true
}

func (d *document) isHandled(p keyPath) bool {
	for n := len(p); n > 0; n-- {
		if d.handled[joined(p[:n])] {
			return true
		}
	}
	return false
}

// explain adds the findings of one violation and returns their paths.
func (d *document) explain(s *schema, base keyPath, v violation) []keyPath {
	p := base.with(v.at...)
	sub := subschema(s.raw, v.at...)
	switch k := v.kind.(type) {
	case *kind.AdditionalProperties:
		var wrong []keyPath
		for _, name := range k.Properties {
			wrong = append(wrong, p.with(name))
			if d.isHandled(p.with(name)) {
				continue
			}
			remedy, meant := d.unknownRemedy(sub, p, name)
			if meant != "" {
				d.suspect(p.with(meant))
			}
			d.keyErrorf(p.with(name), remedy, "unknown key")
		}
		return wrong
	case *kind.FalseSchema:
		d.keyErrorf(p, "remove it", "is not allowed here")
	case *kind.Required:
		for _, name := range k.Missing {
			if !d.isSuspect(p.with(name)) {
				d.add(Error, p.with(name), true, "is missing", "add it"+descriptionOf(subschema(s.raw, v.at.with(name)...)))
			}
			d.suspect(p.with(name))
		}
		return nil
	case *kind.PropertyNames:
		// The library does not report a reliable position. Names outside endpoints have their
		// own check.
		if len(base) > 0 {
			d.errorf(base, "rename it", "contains the key %s, which the adapter does not allow", quoted(k.Property))
		}
		return nil
	default:
		problem, remedy := wrongValue(v.kind, d.lookup(p), d.written(p), s.at(v.at))
		d.errorf(p, remedy, "%s", problem)
	}
	d.suspect(p)
	return []keyPath{p}
}
