// Package yamledit changes one value of a YAML file and leaves the other lines as they are.
//
// The YAML library cannot write a file back unchanged: it drops blank lines and realigns comments.
// An edit therefore replaces only the lines of the innermost block entry that contains the value.
// The result is parsed again, and rejected if any other value has changed.
package yamledit

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// maxDepth is the maximum length of a path.
const maxDepth = 32

// ErrSyntax is returned if the text given to [SetText] is not valid YAML.
var ErrSyntax = errors.New("invalid YAML")

// Set sets the value at a path of keys and list indexes. value is JSON. Missing mappings are created,
// and the index after a list's last item appends. A value that comes from an alias is copied first.
func Set(source string, path []string, value []byte) (string, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal(value, &doc); err != nil || !json.Valid(value) || len(doc.Content) == 0 {
		return "", fmt.Errorf("the value of %s is not valid JSON", dotted(path))
	}
	return change(source, path, restyle(doc.Content[0]))
}

// Remove removes the value at a path, if there is one.
func Remove(source string, path []string) (string, error) { return change(source, path, nil) }

// change sets a value, or removes it if value is nil.
func change(source string, path []string, value *yaml.Node) (string, error) {
	f, err := parse(source, path)
	if err != nil {
		return "", err
	}
	if value == nil && find(f.root, path) == nil {
		return source, nil
	}
	want, err := mutate(expand(f.root), path, value)
	if err != nil {
		return "", fmt.Errorf("cannot change %s: %w", dotted(path), err)
	}
	if err := f.apply(path, value); err != nil {
		return "", err
	}
	after, err := parse(f.String(), path)
	if err != nil || !equal(after.root, want) {
		return "", f.sideEffect(path)
	}
	return f.String(), nil
}

// Text returns the mapping at a path as YAML without indentation, or "" if there is none. line is
// where the text starts in the file, or 0 if the file does not have it in this form.
func Text(source string, path []string) (text string, line int, err error) {
	f, err := parse(source, path)
	if err != nil {
		return "", 0, err
	}
	if b, ok := f.body(path); ok {
		return f.dedented(b), b.first + 1, nil
	}
	n := find(f.root, path)
	if n == nil {
		return "", 0, nil
	}
	n = expand(n)
	n.Style = 0
	lines, err := render(n)
	return strings.Join(lines, "\n") + "\n", 0, err
}

// SetText replaces or adds the mapping at a path. The text is inserted with its comments, and may use
// the file's anchors. Braces around it become blocks, because they cannot hold its lines.
func SetText(source string, path []string, text string) (string, error) {
	f, err := parse(source, path)
	if err != nil {
		return "", err
	}
	b, ok := f.body(path)
	if !ok { // make room for a block
		if source, err = change(source, path, placeholder); err != nil {
			return "", err
		}
		if f, err = parse(source, path); err != nil {
			return "", err
		}
		if b, ok = f.body(path); !ok {
			return "", f.sideEffect(path)
		}
	}
	f.replaceBody(b, text)
	after, err := parse(f.String(), path)
	if err != nil {
		if errors.Is(err, ErrSyntax) && anchorIn(find(f.root, path)) != "" && yaml.Unmarshal([]byte(text), &yaml.Node{}) == nil {
			return "", f.sideEffect(path)
		}
		return "", err
	}
	value := find(after.root, path)
	if value == nil || value.Kind != yaml.MappingNode {
		return "", fmt.Errorf("%w: want keys and values", ErrSyntax)
	}
	if want, err := mutate(expand(f.root), path, expand(value)); err != nil || !equal(after.root, want) {
		return "", f.sideEffect(path)
	}
	return f.String(), nil
}

// sideEffect explains why an edit was rejected.
func (f *file) sideEffect(path []string) error {
	anchor := anchorIn(find(f.root, path))
	for i := range path {
		if n := find(f.root, path[:i]); n != nil && n.Anchor != "" {
			anchor = n.Anchor
		}
	}
	if anchor != "" {
		return fmt.Errorf("cannot change %s alone, because other entries use it through the anchor &%s; edit the whole file instead", dotted(path), anchor)
	}
	return fmt.Errorf("cannot change %s without affecting the entries around it; edit the whole file instead", dotted(path))
}

func equal(a, b *yaml.Node) bool { return reflect.DeepEqual(plain(expand(a)), plain(expand(b))) }

// plain converts an expanded node to a value that ignores style and the order of keys.
func plain(n *yaml.Node) any {
	switch n.Kind {
	case yaml.MappingNode:
		m := map[string]any{}
		for pair := range slices.Chunk(n.Content, 2) {
			m[pair[0].Value] = plain(pair[1])
		}
		return m
	case yaml.SequenceNode:
		items := []any{}
		for _, item := range n.Content {
			items = append(items, plain(item))
		}
		return items
	default:
		if isNull(n) {
			return nil
		}
		return n.ShortTag() + " " + n.Value
	}
}

func dotted(path []string) string { return strings.Join(path, ".") }
