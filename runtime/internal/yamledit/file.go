package yamledit

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

const (
	byteOrderMark = "\ufeff"
	// maxNodes limits the size of a file with its aliases expanded.
	maxNodes = 500_000
)

// file is a YAML file as lines and as a tree. Edits change only the lines.
type file struct {
	lines        []string
	root         *yaml.Node
	bom, newline string
}

// entry is a key with its value, or a list item, in a block.
type entry struct {
	key, value *yaml.Node // key is nil in a list
	// first and end delimit its lines, counted from 0. column is that of the key or dash.
	first, end, column int
}

func parse(source string, path []string) (*file, error) {
	if len(path) == 0 || len(path) > maxDepth {
		return nil, fmt.Errorf("a path must have 1 to %d elements", maxDepth)
	}
	f := &file{newline: "\n", root: &yaml.Node{Kind: yaml.MappingNode}}
	if rest, ok := strings.CutPrefix(source, byteOrderMark); ok {
		f.bom, source = byteOrderMark, rest
	}
	if strings.Contains(source, "\r\n") {
		f.newline, source = "\r\n", strings.ReplaceAll(source, "\r\n", "\n")
	}
	if strings.ContainsAny(source, "\r\u0085\u2028\u2029") || strings.HasPrefix(source, "\xff\xfe") || strings.HasPrefix(source, "\xfe\xff") {
		return nil, errors.New("the file has unusual line breaks; edit the whole file instead")
	}
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(source), &doc); err != nil {
		return nil, fmt.Errorf("%w: %s", ErrSyntax, strings.TrimPrefix(err.Error(), "yaml: "))
	}
	if len(doc.Content) > 0 && !isNull(doc.Content[0]) {
		f.root = doc.Content[0]
	}
	if budget := maxNodes; f.root.Kind != yaml.MappingNode || !fits(f.root, 0, &budget) {
		return nil, fmt.Errorf("%w: want keys and values of limited size and depth", ErrSyntax)
	}
	if source != "" {
		f.lines = strings.Split(strings.TrimSuffix(source, "\n"), "\n")
	}
	return f, nil
}

// fits reports whether n can be expanded, which is not so if an alias contains itself.
func fits(n *yaml.Node, depth int, budget *int) bool {
	if *budget--; *budget < 0 || depth > 2*maxDepth {
		return false
	}
	return !slices.ContainsFunc(resolve(n).Content, func(child *yaml.Node) bool { return !fits(child, depth+1, budget) })
}

func (f *file) String() string { return f.bom + strings.Join(f.lines, f.newline) + f.newline }

func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }

func isComment(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "#") }

// start returns the position of the entry whose value is block.Content[i].
func (f *file) start(block *yaml.Node, i int) (line, column int) {
	if block.Kind == yaml.MappingNode {
		key := block.Content[i-1]
		return min(key.Line, len(f.lines)) - 1, key.Column - 1
	}
	line = min(block.Content[i].Line, len(f.lines)) - 1
	for line > 0 && !strings.HasPrefix(strings.TrimSpace(f.lines[line]), "-") {
		line--
	}
	return line, indentOf(f.lines[line])
}

// entry locates block.Content[i]. limit is the end of the block. Comments after the entry belong to
// it only if they are indented further.
func (f *file) entry(block *yaml.Node, i, limit int) entry {
	e := entry{value: block.Content[i], end: limit}
	if block.Kind == yaml.MappingNode {
		e.key = block.Content[i-1]
	}
	e.first, e.column = f.start(block, i)
	if next := i + width(block); next < len(block.Content) {
		e.end, _ = f.start(block, next)
	}
	for e.end = max(e.end, e.first+1); e.end > e.first+1; e.end-- {
		line := f.lines[e.end-1]
		if strings.TrimSpace(line) != "" && line != "..." && (!isComment(line) || indentOf(line) > e.column) {
			break
		}
	}
	e.column = min(e.column, len(f.lines[e.first]))
	return e
}

// apply changes the lines of the innermost block entry on the path.
func (f *file) apply(path []string, value *yaml.Node) error {
	if !isBlock(f.root) {
		return f.rewriteRoot(path, value)
	}
	block, limit := f.root, len(f.lines)
	for ; ; path = path[1:] {
		i := indexOf(block, path[0])
		if i < 0 {
			return f.add(block, limit, path, value)
		}
		e := f.entry(block, i, limit)
		switch {
		case len(path) == 1 && value == nil:
			f.remove(e)
			return nil
		case len(path) == 1, !isBlock(e.value), len(path) == 2 && value == nil && !f.removable(e, path[1]):
			changed, err := mutate(e.value, path[1:], value)
			if err != nil {
				return err
			}
			return f.replace(e, changed)
		}
		block, limit = e.value, e.end
	}
}

// rewriteRoot handles a file that is empty or entirely in braces.
func (f *file) rewriteRoot(path []string, value *yaml.Node) error {
	root, err := mutate(f.root, path, value)
	if err != nil {
		return err
	}
	root.Style, root.HeadComment = 0, ""
	lines, err := render(root)
	if f.root.Line > 0 {
		f.lines = f.lines[:min(f.root.Line-1, len(f.lines))]
	}
	f.lines = append(f.lines, lines...)
	return err
}

// removable reports whether deleting a child's lines is enough to remove it.
func (f *file) removable(parent entry, segment string) bool {
	block := parent.value
	i := indexOf(block, segment)
	if i < 0 || len(block.Content) == width(block) || indexOf(inherited(block), segment) >= 0 {
		return false
	}
	line, _ := f.start(block, i)
	return line != parent.first
}

// remove deletes an entry, and the comment directly above it if it is a mapping.
func (f *file) remove(e entry) {
	for e.value.Kind == yaml.MappingNode && e.column > 0 && e.first > 0 && isComment(f.lines[e.first-1]) && indentOf(f.lines[e.first-1]) == e.column {
		e.first--
	}
	if e.first > 0 && f.lines[e.first-1] == "" && (e.end == len(f.lines) || f.lines[e.end] == "") {
		e.first--
	}
	f.lines = slices.Delete(f.lines, e.first, e.end)
}

// add appends an entry to a block.
func (f *file) add(block *yaml.Node, limit int, path []string, value *yaml.Node) error {
	changed, err := mutate(block, path, value)
	if err != nil {
		return err
	}
	lines, err := render(&yaml.Node{Kind: block.Kind, Content: changed.Content[len(block.Content):]})
	last := f.entry(block, len(block.Content)-1, limit)
	lines = indent(lines, strings.Repeat(" ", last.column))
	if block == f.root || last.first > 0 && f.lines[last.first-1] == "" && len(lines) > 1 {
		lines = slices.Insert(lines, 0, "")
	}
	f.lines = slices.Insert(f.lines, last.end, lines...)
	return err
}

// replace rewrites an entry with a new value. It keeps the comment on the entry's first line, and
// those after its last value.
func (f *file) replace(e entry, value *yaml.Node) error {
	inText := false
	for n := e.value; ; n = n.Content[len(n.Content)-1] {
		n.FootComment = "" // these lines stay
		if inText = n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0; len(n.Content) == 0 {
			break
		}
		n.Content[len(n.Content)-width(n)].FootComment = ""
	}
	for !inText && e.end > e.first+1 && (isComment(f.lines[e.end-1]) || strings.TrimSpace(f.lines[e.end-1]) == "") {
		e.end--
	}
	own := *value
	own.HeadComment, own.FootComment = "", ""
	block, comment := &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{&own}}, e.value.LineComment
	if e.key != nil {
		block, comment = nest(e.key.Value, &own), cmp.Or(e.key.LineComment, comment)
	}
	old := f.lines[e.first]
	at := strings.LastIndex(old, comment)
	keepComment := comment != "" && at >= 0
	if keepComment {
		own.LineComment = ""
	}
	lines, err := render(block)
	if err != nil {
		return err
	}
	if lines = indent(lines, old[:e.column]); keepComment {
		gap := at - len(strings.TrimRight(old[:at], " "))
		if gap > 1 { // aligned with other comments
			gap = at - len(lines[0])
		}
		lines[0] += strings.Repeat(" ", max(1, gap)) + old[at:]
	}
	f.lines = slices.Replace(f.lines, e.first, e.end, lines...)
	return nil
}

// indent puts prefix before the first line, and as many spaces before the others.
func indent(lines []string, prefix string) []string {
	for i, line := range lines {
		if line != "" {
			lines[i] = prefix + line
		}
		prefix = strings.Repeat(" ", len(prefix))
	}
	return lines
}

// body is the lines of a block mapping.
type body struct {
	first, end int
	// prefix precedes the first line's text: spaces, or a list item's dash.
	prefix string
}

// blockAt locates the entry at a path, if it and the entries around it are blocks.
func (f *file) blockAt(path []string) (entry, bool) {
	e := entry{value: f.root, end: len(f.lines)}
	for _, segment := range path {
		i := indexOf(e.value, segment)
		if i < 0 || !isBlock(e.value) {
			return entry{}, false
		}
		e = f.entry(e.value, i, e.end)
	}
	return e, isBlock(e.value)
}

// body locates the block mapping at a path.
func (f *file) body(path []string) (body, bool) {
	e, ok := f.blockAt(path)
	if !ok || e.value.Kind != yaml.MappingNode {
		return body{}, false
	}
	line, column := f.start(e.value, 1)
	if line == e.first {
		return body{line, e.end, f.lines[line][:min(column, len(f.lines[line]))]}, true
	}
	return body{e.first + 1, max(e.end, e.first+1), strings.Repeat(" ", column)}, true
}

func (f *file) dedented(b body) string {
	var text strings.Builder
	for i, line := range f.lines[b.first:b.end] {
		if i == 0 && strings.HasPrefix(line, b.prefix) {
			line = line[len(b.prefix):]
		} else {
			line = line[min(indentOf(line), len(b.prefix)):]
		}
		text.WriteString(line + "\n")
	}
	return text.String()
}

func (f *file) replaceBody(b body, text string) {
	lines := strings.Split(strings.Trim(strings.ReplaceAll(text, "\r\n", "\n"), "\n"), "\n")
	f.lines = slices.Replace(f.lines, b.first, b.end, indent(lines, b.prefix)...)
}
