package config

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Part is one file of a multi-file deployment.
type Part struct {
	Name string
	Data []byte
	// Overlay lets this file override values from earlier files. Without it, a duplicate value
	// is an error.
	Overlay bool
}

// Merged is a multi-file deployment combined into one file.
type Merged struct {
	// Name lists the names of all parts. Data is the combined YAML.
	Name string
	Data []byte
	// origins maps the path of each value, as it appears in findings, to its position.
	origins map[string]Finding
	parts   []string
	// written has the parts that are no overlays. overridden is true if anything was applied to them.
	written    []Part
	overridden bool
}

// Merge combines several deployment files. Mappings are merged and routes are joined, while an
// overlay replaces lists and scalars whole. set holds further overrides as KEY=VALUE, where KEY is a dotted path and
// VALUE is YAML.
func Merge(parts []Part, set []string) (*Merged, error) {
	m := &merger{origins: map[string]Finding{}}
	var names []string
	root := newMap(position{1, 1})
	var declared []string
	for _, p := range parts {
		if p.Overlay && onlyComments.Match(p.Data) {
			continue
		}
		d := &document{file: p.Name, minimal: "at least hosts: {intake: {clustered: true}}"}
		d.parse(p.Data)
		if d.failed() {
			return nil, d.findings.listed()
		}
		names = append(names, p.Name)
		if m.add(root, d.root, "", p); !p.Overlay {
			declared = variablesOf(root)
		}
	}
	for _, s := range set {
		if finding := m.set(root, s); finding != nil {
			m.findings = append(m.findings, *finding)
		}
		names = append(names, "--set")
	}
	if m.undeclared(root, declared); m.findings.Failed() {
		return nil, m.findings.listed()
	}
	data, err := encodeWithLines(root.node())
	if err != nil {
		return nil, fmt.Errorf("merge deployment files: %w", err)
	}
	name := strings.Join(slices.Compact(names), " + ")
	if ext := strings.ToLower(filepath.Ext(name)); ext == ".json" || ext == ".toml" {
		name += " (in YAML)" // the extension selects the format
	}
	written := slices.DeleteFunc(slices.Clone(parts), func(p Part) bool { return p.Overlay })
	overridden := len(set) > 0 || len(written) < len(parts)
	return &Merged{Name: name, Data: data, origins: m.origins, parts: names, written: written, overridden: overridden}, nil
}

// onlyComments matches a file without values.
var onlyComments = regexp.MustCompile(`\A\x{feff}?(\s|#.*|---)*\z`)

// merger tracks the origin of each value and conflicts between files.
type merger struct {
	origins  map[string]Finding
	findings Findings
}

// add merges a mapping from a part into the result.
func (m *merger) add(into, from *tree, path string, p Part) {
	for _, key := range from.keys {
		v, at := from.fields[key], pathTo(path, key)
		was := into.fields[key]
		place := v.key
		if place == (position{}) {
			place = v.at
		}
		here := Finding{File: p.Name, Line: place.line, Column: place.column}
		switch {
		case at == variablesKey && isEmpty(v):
			continue
		case was != nil && was.kind == mapKind && v.kind == mapKind:
			m.add(was, v, at, p)
			continue
		case was != nil && !p.Overlay && m.join(was, v, at, p.Name):
			continue
		case was != nil && !p.Overlay && !isEmpty(v) && !isEmpty(was):
			first := m.origins[at]
			here.Severity, here.Path = Error, at
			here.Problem = fmt.Sprintf("is also defined in %s on line %d", first.File, first.Line)
			here.Remedy = "remove one of them, or pass the overriding file with --values"
			m.findings = append(m.findings, here)
			continue
		case was != nil && isEmpty(v) && !p.Overlay:
			continue
		}
		m.forget(at)
		into.set(key, v)
		m.note(v, at, p.Name)
	}
}

// join combines the values of a key that several files may have, and reports whether it is one.
func (m *merger) join(into, from *tree, path, file string) bool {
	if path == "application" {
		name, ok := into.value.(string)
		return ok && from.value == name
	}
	if path == defaultsKey {
		return true
	}
	if path != "routes" || into.kind != listKind || from.kind != listKind {
		return false
	}
	for _, item := range from.items {
		m.note(item, fmt.Sprintf("routes[%d]", len(into.items)), file)
		into.items = append(into.items, item)
	}
	return true
}

// isEmpty reports whether a key has no value, as a section whose lines are all commented out.
func isEmpty(t *tree) bool { return t.kind == scalarKind && t.value == nil }

// note records the position of a value and of its descendants.
func (m *merger) note(t *tree, path, file string) {
	at := t.where()
	m.origins[path] = Finding{File: file, Line: at.line, Column: at.column}
	for _, key := range t.keys {
		m.note(t.fields[key], pathTo(path, key), file)
	}
	for i, item := range t.items {
		m.note(item, fmt.Sprintf("%s[%d]", path, i), file)
	}
}

// forget removes what an overlay replaces.
func (m *merger) forget(path string) {
	maps.DeleteFunc(m.origins, func(known string, _ Finding) bool {
		return known == path || strings.HasPrefix(known, path+".") || strings.HasPrefix(known, path+"[")
	})
}

// set applies one KEY=VALUE override.
func (m *merger) set(root *tree, text string) *Finding {
	key, value, ok := strings.Cut(text, "=")
	wrong := func(problem, remedy string) *Finding {
		return &Finding{Severity: Error, File: "--set " + key, Problem: problem, Remedy: remedy}
	}
	path := strings.Split(key, ".")
	if !ok || slices.Contains(path, "") {
		return wrong("is not KEY=VALUE", "for example: --set send_ports.erp.endpoint.address=test.example:21")
	}
	d := &document{file: "--set " + key, minimal: "a value"}
	v := &tree{value: value, written: value}
	if value != "" {
		var doc yaml.Node
		if err := yaml.Unmarshal([]byte(value), &doc); err == nil && len(doc.Content) == 1 && !isLiteralText(root, path, doc.Content[0]) {
			r := yamlReader{d: d, open: map[*yaml.Node]bool{}}
			v = r.read(doc.Content[0], 0)
		}
	}
	if d.failed() {
		return wrong("the value is not valid YAML", "put it in quotes")
	}
	at := root
	for i, segment := range path[:len(path)-1] {
		next := at.fields[segment]
		if next == nil || isEmpty(next) {
			next = newMap(position{})
			at.set(segment, next)
		}
		if next.kind != mapKind {
			return wrong(strings.Join(path[:i+1], ".")+" is not a mapping", "check the key's path")
		}
		at = next
	}
	m.forget(key)
	at.set(path[len(path)-1], v)
	m.origins[key] = Finding{File: "--set " + key}
	return nil
}

// isLiteralText reports whether an override is taken as typed. For a variable whose default is a string,
// YAML would turn 0010 into a number and cut off "order #7". Quoted values are still YAML.
func isLiteralText(root *tree, path []string, value *yaml.Node) bool {
	if len(path) != 2 || path[0] != variablesKey || value.Kind != yaml.ScalarNode || value.Style != 0 || !slices.Contains(variablesOf(root), path[1]) {
		return false
	}
	_, isString := root.fields[variablesKey].fields[path[1]].value.(string)
	return isString || value.LineComment != ""
}

func pathTo(path, key string) string {
	if !plainKey.MatchString(key) {
		key = quoted(key)
	}
	return strings.TrimPrefix(path+"."+key, ".")
}

// node converts a tree to YAML, preserving key order.
func (t *tree) node() *yaml.Node {
	switch t.kind {
	case mapKind:
		n := &yaml.Node{Kind: yaml.MappingNode}
		for _, key := range t.keys {
			k := &yaml.Node{}
			k.SetString(key)
			n.Content = append(n.Content, k, t.fields[key].node())
		}
		return n
	case listKind:
		n := &yaml.Node{Kind: yaml.SequenceNode}
		for _, item := range t.items {
			n.Content = append(n.Content, item.node())
		}
		return n
	}
	n := &yaml.Node{}
	if text, ok := t.value.(string); ok {
		n.SetString(text)
		return n
	}
	if err := n.Encode(t.value); err != nil { // a number, boolean or null
		n.SetString(fmt.Sprint(t.value))
	}
	if t.written != "" && t.value != nil {
		n.Value, n.Tag, n.Style = t.written, "", 0 // preserves spellings such as 0640 and 1e3
	}
	return n
}

// Place maps findings about the merged file to their positions in the parts.
func (m *Merged) Place(found Findings) Findings {
	placed := slices.Clone(found)
	for i := range placed {
		f := &placed[i]
		if f.File != m.Name {
			continue // the finding is not about the file
		}
		at := m.originOf(f.Path)
		f.File, f.Line, f.Column = at.File, at.Line, at.Column
		f.Problem = m.placeCitations(f.Problem)
		f.Remedy = m.placeCitations(f.Remedy)
	}
	slices.SortStableFunc(placed, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(slices.Index(m.parts, a.File), slices.Index(m.parts, b.File)), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
	return placed
}

// originOf returns the position of a value, or of the closest section around it.
func (m *Merged) originOf(path string) Finding {
	for ; path != ""; path = parentOf(path) {
		if at, ok := m.origins[path]; ok {
			return at
		}
	}
	return Finding{File: m.Name}
}

// placeCitations maps the positions that formatPosition has written into a text.
func (m *Merged) placeCitations(text string) string {
	citation, err := regexp.Compile(`\S+ \(` + regexp.QuoteMeta(m.Name) + `:\d+:\d+\)`)
	if err != nil { // a file name is not UTF-8
		return text
	}
	return citation.ReplaceAllStringFunc(text, func(cited string) string {
		path, _, _ := strings.Cut(cited, " ")
		at := m.originOf(path)
		if at.Line == 0 {
			return fmt.Sprintf("%s (%s)", path, at.File)
		}
		return fmt.Sprintf("%s (%s:%d:%d)", path, at.File, at.Line, at.Column)
	})
}

// PlaceTexts is Place for findings that a node has already formatted.
func (m *Merged) PlaceTexts(lines []string) []string {
	placed := make([]string, len(lines))
	for i, line := range lines {
		placed[i] = line
		rest, ours := strings.CutPrefix(line, m.Name+":")
		parts := lineAndColumn.FindStringSubmatch(rest)
		if !ours || parts == nil {
			continue
		}
		f := Finding{File: m.Name, Severity: Error, Problem: parts[2]}
		if parts[1] != "" {
			f.Severity = Warning
		}
		if path, problem, ok := strings.Cut(parts[2], ": "); ok && m.known(path) {
			f.Path, f.Problem = path, problem
		}
		placed[i] = m.Place(Findings{f})[0].String()
	}
	return placed
}

// lineAndColumn matches a formatted finding after its file name.
var lineAndColumn = regexp.MustCompile(`^(?:\d+:\d+:)? (warning: )?(.*)$`)

// known reports whether path names a value, or a missing key in an existing mapping.
func (m *Merged) known(path string) bool {
	_, is := m.origins[path]
	_, in := m.origins[parentOf(path)]
	return is || in
}

// parentOf is the path of the section or list around a value.
func parentOf(path string) string {
	if strings.HasSuffix(path, `"`) { // a quoted key may contain dots
		if i := strings.LastIndex(path[:len(path)-1], `"`); i >= 0 {
			return strings.TrimSuffix(path[:i], ".")
		}
	}
	return path[:max(0, strings.LastIndexAny(path, ".["))]
}
