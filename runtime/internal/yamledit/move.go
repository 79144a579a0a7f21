package yamledit

import (
	"fmt"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"
)

// MoveUp exchanges the list item at a path with the one before it. Each keeps the comments directly above it.
func MoveUp(source string, path []string) (string, error) {
	f, err := parse(source, path)
	if err != nil {
		return "", err
	}
	parent := path[:len(path)-1]
	list := find(f.root, parent)
	i, err := strconv.Atoi(path[len(path)-1])
	if err != nil || list == nil || resolve(list).Kind != yaml.SequenceNode || i < 1 || i >= len(resolve(list).Content) {
		return "", fmt.Errorf("cannot move %s up: it is not an item after the first of a list", dotted(path))
	}
	moved := expand(list)
	moved.Content[i-1], moved.Content[i] = moved.Content[i], moved.Content[i-1]
	e, ok := f.blockAt(parent)
	if !ok {
		return change(source, parent, moved)
	}
	upper, lower := f.withComments(f.entry(e.value, i-1, e.end)), f.withComments(f.entry(e.value, i, e.end))
	f.lines = slices.Concat(
		f.lines[:upper.first], f.lines[lower.first:lower.end], f.lines[upper.end:lower.first], f.lines[upper.first:upper.end], f.lines[lower.end:])
	want, err := mutate(expand(f.root), parent, moved)
	if err != nil {
		return "", err
	}
	if after, err := parse(f.String(), path); err != nil || !equal(after.root, want) {
		return "", f.sideEffect(parent)
	}
	return f.String(), nil
}

// withComments extends an entry over the comments directly above it, unless they are indented further.
func (f *file) withComments(e entry) entry {
	for e.first > 0 && isComment(f.lines[e.first-1]) && indentOf(f.lines[e.first-1]) <= e.column {
		e.first--
	}
	return e
}
