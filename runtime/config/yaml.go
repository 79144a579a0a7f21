package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// parseYAML reads one YAML document. Aliases and merge keys (<<) are followed.
func (d *document) parseYAML(data []byte) *tree {
	dec := yaml.NewDecoder(bytes.NewReader(data))
	var doc, second yaml.Node
	if err := dec.Decode(&doc); err != nil {
		if errors.Is(err, io.EOF) {
			d.syntax(position{1, 1}, "the file contains only comments", "add "+d.minimal)
			return nil
		}
		d.yamlError(data, err)
		return nil
	}
	switch err := dec.Decode(&second); {
	case err == nil:
		d.syntax(position{second.Line, second.Column}, "a second YAML document starts here (after ---)", "move it to a separate file")
		return nil
	case !errors.Is(err, io.EOF):
		d.yamlError(data, err)
		return nil
	}
	if len(doc.Content) == 0 {
		return nil
	}
	r := yamlReader{d: d, open: map[*yaml.Node]bool{}}
	t := r.read(doc.Content[0], 0)
	if r.tooMuch {
		d.syntax(position{doc.Content[0].Line, doc.Content[0].Column}, "is too large or too deeply nested once aliases are expanded", "reduce the nesting and use fewer aliases")
		return nil
	}
	if t.kind == scalarKind && t.value == nil {
		d.syntax(position{1, 1}, "the file has no content", "add "+d.minimal)
		return nil
	}
	return t
}

// yamlReader builds a tree from YAML nodes.
type yamlReader struct {
	d       *document
	open    map[*yaml.Node]bool // nodes being read, to detect recursive aliases
	nodes   int
	tooMuch bool
}

func (r *yamlReader) read(n *yaml.Node, depth int) *tree {
	at := position{n.Line, n.Column}
	if r.nodes++; r.nodes > maxNodes || depth > maxDepth {
		r.tooMuch = true
	}
	if r.tooMuch {
		return &tree{at: at}
	}
	switch n.Kind {
	case yaml.MappingNode:
		return r.mapping(n, depth)
	case yaml.SequenceNode:
		t := &tree{kind: listKind, at: at}
		for _, c := range n.Content {
			t.items = append(t.items, r.read(c, depth+1))
		}
		return t
	case yaml.AliasNode:
		if r.open[n.Alias] {
			r.d.syntax(at, "alias *"+n.Value+" contains itself", "replace the alias with its values")
			return &tree{at: at}
		}
		t := *r.read(n.Alias, depth+1)
		t.at = at // the place where it is used
		return &t
	default:
		return &tree{at: at, value: r.scalar(n), written: n.Value}
	}
}

func (r *yamlReader) mapping(n *yaml.Node, depth int) *tree {
	if len(n.Content) > 0 && n.Style&yaml.FlowStyle != 0 && n.Content[0].Kind == yaml.MappingNode {
		name := "..."
		if inner := n.Content[0].Content; len(inner) > 0 {
			name = inner[0].Value
		}
		r.d.syntax(position{n.Line, n.Column}, "a string that starts with {{ needs quotes", fmt.Sprintf("use \"{{%s}}\"", name))
		return &tree{at: position{n.Line, n.Column}, value: "{{fairlead.id}}"} // a valid stand-in, to avoid follow-up findings
	}
	r.open[n] = true
	defer delete(r.open, n)
	t := newMap(position{n.Line, n.Column})
	var merged []*tree
	for i := 0; i+1 < len(n.Content); i += 2 {
		k, v := n.Content[i], n.Content[i+1]
		at := position{k.Line, k.Column}
		if k.ShortTag() == "!!merge" {
			merged = append(merged, r.mergeSources(v, depth)...)
			continue
		}
		if k.Kind == yaml.AliasNode {
			k = k.Alias
		}
		if k.Kind != yaml.ScalarNode || k.ShortTag() == "!!null" {
			r.d.syntax(at, "a key must be a string", "use the form name: value")
			continue
		}
		if first, ok := t.fields[k.Value]; ok {
			r.d.syntax(at, fmt.Sprintf("duplicate key %s, first defined on line %d", quoted(k.Value), first.key.line), "remove one of them")
			continue
		}
		v2 := r.read(v, depth+1)
		v2.key = at
		t.set(k.Value, v2)
	}
	for _, m := range merged {
		for _, k := range m.keys {
			if _, ok := t.fields[k]; !ok {
				t.set(k, m.fields[k])
			}
		}
	}
	return t
}

// mergeSources returns the mappings that a merge key refers to, highest precedence first.
func (r *yamlReader) mergeSources(v *yaml.Node, depth int) []*tree {
	t := r.read(v, depth+1)
	sources := []*tree{t}
	if t.kind == listKind {
		sources = t.items
	}
	for _, s := range sources {
		if s.kind != mapKind {
			r.d.syntax(position{v.Line, v.Column}, "<< requires a mapping or a list of mappings", "refer to a mapping's anchor, as in <<: *name")
			return nil
		}
	}
	return sources
}

func (r *yamlReader) scalar(n *yaml.Node) any {
	at := position{n.Line, n.Column}
	switch n.ShortTag() {
	case "!!str", "!!timestamp":
		return n.Value
	case "!!null":
		return nil
	case "!!bool", "!!int", "!!float":
		var v any
		if err := n.Decode(&v); err != nil {
			r.d.syntax(at, quoted(n.Value)+" is not a valid value", "put strings in quotes")
			return nil
		}
		return r.number(at, v)
	default:
		r.d.syntax(at, "the tag "+quoted(n.Tag)+" is not supported", "remove the tag")
		return nil
	}
}

// number converts a decoded value to one of the tree's scalar types.
func (r *yamlReader) number(at position, v any) any {
	switch v := v.(type) {
	case int:
		return int64(v)
	case float64:
		if math.IsNaN(v) || math.IsInf(v, 0) {
			r.d.syntax(at, "is not a finite number", "use a number such as 1.5")
			return nil
		}
	}
	return v
}

var yamlErrorLine = regexp.MustCompile(`^yaml: (?:line (\d+): )?(?s:(.*))$`)

// yamlError turns the library's message into a finding. The library names the
// line where the construct began, not the column.
func (d *document) yamlError(data []byte, err error) {
	line, text := 1, err.Error()
	if m := yamlErrorLine.FindStringSubmatch(text); m != nil {
		text = m[2]
		if n, err := strconv.Atoi(m[1]); err == nil {
			line = n
		}
	}
	lines := bytes.Split(data, []byte("\n"))
	// Check for tabs first, because they are invisible in editors.
	for i, l := range lines {
		rest := bytes.TrimLeft(l, " ")
		if len(rest) > 0 && rest[0] == '\t' && len(bytes.TrimSpace(rest)) > 0 && strings.Contains(text, "cannot start any token") {
			d.syntax(position{i + 1, len(l) - len(rest) + 1}, "the indentation contains a tab", "indent with spaces")
			return
		}
	}
	line = max(1, min(line, len(lines)))
	// The library reports where the construct began, so check the nearby lines too.
	for i := max(0, line-2); i < min(len(lines), line+2); i++ {
		if column, ok := bareReference(lines[i]); ok {
			d.syntax(position{i + 1, column}, "invalid YAML: unquoted reference inside brackets", `inside { } and [ ], quote it as "${...}"`)
			return
		}
	}
	if i, width := misindented(lines, line-1); i > 0 {
		d.syntax(position{i + 1, width + 1}, fmt.Sprintf("is indented by %d spaces, which matches no enclosing level", width), "align it with its sibling keys")
		return
	}
	own := lines[line-1]
	column := len(own) - len(bytes.TrimLeft(own, " \t\r")) + 1
	d.syntax(position{line, column}, "invalid YAML: "+text, yamlRemedy(text))
}

// misindented returns the first line at or after from that dedents to a level that no enclosing
// key has, or 0.
func misindented(lines [][]byte, from int) (line, width int) {
	var open []int // the indentations above
	for i, l := range lines {
		text := bytes.TrimLeft(l, " ")
		width := len(l) - len(text)
		if text = bytes.TrimSpace(text); len(text) == 0 || text[0] == '#' {
			continue
		}
		for len(open) > 0 && open[len(open)-1] > width {
			open = open[:len(open)-1]
			if (len(open) == 0 || open[len(open)-1] < width) && i >= from {
				return i, width
			}
		}
		if len(open) == 0 || open[len(open)-1] < width {
			open = append(open, width)
		}
	}
	return 0, 0
}

// bareReference finds ${ without quotes inside of brackets.
func bareReference(line []byte) (column int, found bool) {
	i := bytes.Index(line, []byte("${"))
	if i <= 0 || line[i-1] == '"' || line[i-1] == '\'' || !bytes.ContainsAny(line[:i], "{[") {
		return 0, false
	}
	return utf8.RuneCount(line[:i]) + 1, true
}

func yamlRemedy(text string) string {
	switch {
	case strings.Contains(text, "mapping values are not allowed"):
		return "check for a missing line break or wrong indentation near here; a string that contains \": \" needs quotes"
	case strings.Contains(text, "cannot start any token"):
		return "a string that starts with @, `, %, * or & needs quotes"
	case strings.Contains(text, "unknown anchor"), strings.Contains(text, "alphabetic or numeric character"):
		return "a string that starts with * needs quotes, as in pattern: \"*.edi\""
	}
	return "check for wrong indentation, an unclosed bracket or an unclosed quote on this line or just below"
}
