package yamledit

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// placeholder makes room for a block of text. It must not be modified.
var placeholder = nest("placeholder", scalar(""))

func scalar(text string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
}

func nest(key string, value *yaml.Node) *yaml.Node {
	return &yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{scalar(key), value}}
}

func isNull(n *yaml.Node) bool     { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }
func isMergeKey(n *yaml.Node) bool { return n.Value == "<<" && n.Style == 0 }

// isBlock reports whether n is a mapping or list with one entry per line.
func isBlock(n *yaml.Node) bool { return len(n.Content) > 0 && n.Style&yaml.FlowStyle == 0 }

// width is the number of nodes per entry of a mapping or list.
func width(n *yaml.Node) int {
	if n.Kind == yaml.MappingNode {
		return 2
	}
	return 1
}

// indexOf returns the index in n.Content of the value that n itself has for a key or index, or -1.
func indexOf(n *yaml.Node, segment string) int {
	if n.Kind == yaml.SequenceNode {
		if i, err := strconv.Atoi(segment); err == nil && i >= 0 && i < len(n.Content) {
			return i
		}
		return -1
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == segment {
			return i + 1
		}
	}
	return -1
}

func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// inherited returns a mapping with the entries that n gets from merge keys (<<).
func inherited(n *yaml.Node) *yaml.Node {
	all := &yaml.Node{Kind: yaml.MappingNode}
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if !isMergeKey(n.Content[i]) {
			continue
		}
		sources := []*yaml.Node{expand(n.Content[i+1])}
		if sources[0].Kind == yaml.SequenceNode {
			sources = sources[0].Content
		}
		for _, source := range sources {
			addMissing(all, source)
		}
	}
	return all
}

func addMissing(to, from *yaml.Node) {
	if from.Kind != yaml.MappingNode || len(from.Content) == 0 {
		return
	}
	has := map[string]bool{}
	for pair := range slices.Chunk(to.Content, 2) {
		has[pair[0].Value] = true
	}
	for pair := range slices.Chunk(from.Content, 2) {
		if !has[pair[0].Value] {
			to.Content = append(to.Content, pair...)
		}
	}
}

// find returns the value at a path, following aliases and merge keys, or nil.
func find(n *yaml.Node, path []string) *yaml.Node {
	for _, segment := range path {
		if indexOf(n, segment) < 0 {
			n = inherited(n)
		}
		i := indexOf(n, segment)
		if i < 0 {
			return nil
		}
		n = resolve(n.Content[i])
	}
	return n
}

// expand returns a copy without aliases, anchors, merge keys and comments.
func expand(n *yaml.Node) *yaml.Node {
	n = resolve(n)
	out := &yaml.Node{Kind: n.Kind, Style: n.Style, Tag: n.Tag, Value: n.Value}
	for entry := range slices.Chunk(n.Content, width(n)) {
		if n.Kind == yaml.MappingNode && isMergeKey(entry[0]) {
			continue
		}
		for _, child := range entry {
			out.Content = append(out.Content, expand(child))
		}
	}
	addMissing(out, inherited(n))
	return out
}

// anchorIn returns the name of an anchor in n, or "".
func anchorIn(n *yaml.Node) string {
	if n == nil {
		return ""
	}
	anchor := n.Anchor
	for i := 0; anchor == "" && i < len(n.Content); i++ {
		anchor = anchorIn(n.Content[i])
	}
	return anchor
}

// mutate returns a copy of n in which the value at the path is set, or removed if value is nil. n is
// nil if it does not exist yet.
func mutate(n *yaml.Node, path []string, value *yaml.Node) (*yaml.Node, error) {
	if len(path) == 0 {
		return reuse(n, value), nil
	}
	out, err := editable(n, path[0], value == nil && len(path) == 1)
	if err != nil {
		return nil, err
	}
	if value == placeholder {
		out.Style = 0
	}
	i := indexOf(out, path[0])
	if value == nil && len(path) == 1 {
		out.Content = slices.Delete(out.Content, i+1-width(out), i+1)
		return out, nil
	}
	if i >= 0 {
		out.Content[i], err = mutate(out.Content[i], path[1:], value)
		return out, err
	}
	child, err := mutate(find(out, path[:1]), path[1:], value)
	switch {
	case out.Kind == yaml.MappingNode:
		out.Content = append(out.Content, scalar(path[0]), child)
	case path[0] == strconv.Itoa(len(out.Content)):
		out.Content = append(out.Content, child)
	default:
		return nil, fmt.Errorf("the list has no item %s", path[0])
	}
	return out, err
}

// editable returns a mapping or list in place of n, whose entries can be changed without affecting n.
func editable(n *yaml.Node, segment string, removing bool) (*yaml.Node, error) {
	switch {
	case (n == nil || isNull(resolve(n))) && segment == "0":
		return &yaml.Node{Kind: yaml.SequenceNode}, nil
	case n == nil || isNull(resolve(n)):
		return &yaml.Node{Kind: yaml.MappingNode}, nil
	case resolve(n).Kind == yaml.ScalarNode:
		return nil, errors.New("it is inside a value that is not a mapping or a list")
	case n.Kind == yaml.AliasNode, removing && indexOf(inherited(n), segment) >= 0:
		n = expand(n)
	}
	out := *n
	if out.Content = slices.Clone(n.Content); len(out.Content) == 0 {
		out.Style = 0 // {} grows into a block
	}
	return &out, nil
}

// reuse returns value with the anchor of the old value, and with the comments of list items that stay.
func reuse(old, value *yaml.Node) *yaml.Node {
	if old == nil {
		return value
	}
	out := *value
	out.Anchor, out.LineComment = old.Anchor, old.LineComment
	if old.Kind != yaml.SequenceNode || value.Kind != yaml.SequenceNode || len(old.Content) == 0 {
		return &out
	}
	kept := map[string]*yaml.Node{}
	for _, item := range old.Content {
		kept[fmt.Sprint(plain(expand(item)))] = item
	}
	out.Style, out.Content = old.Style, slices.Clone(value.Content)
	for i, item := range out.Content {
		key := fmt.Sprint(plain(expand(item)))
		if kept[key] != nil {
			out.Content[i] = kept[key]
			delete(kept, key)
		}
	}
	return &out
}

// restyle gives a value that was parsed from JSON the style of a handwritten file.
func restyle(n *yaml.Node) *yaml.Node {
	n.Style = 0
	nested := false
	for _, child := range n.Content {
		nested = restyle(child).Kind != yaml.ScalarNode || nested
	}
	switch {
	case n.Kind == yaml.SequenceNode && !nested:
		n.Style = yaml.FlowStyle
	case strings.ContainsAny(n.Value, "\n{") || n.Value == "<<":
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

// render returns the lines of a node.
func render(n *yaml.Node) ([]string, error) {
	untagMergeKeys(n)
	var out strings.Builder
	enc := yaml.NewEncoder(&out)
	enc.SetIndent(2)
	if err := errors.Join(enc.Encode(n), enc.Close()); err != nil {
		return nil, err
	}
	return strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n"), nil
}

// untagMergeKeys keeps the encoder from writing "!!merge <<".
func untagMergeKeys(n *yaml.Node) {
	if n.Tag == "!!merge" {
		n.Tag = ""
	}
	for _, child := range n.Content {
		untagMergeKeys(child)
	}
}
