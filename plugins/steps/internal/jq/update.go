package jq

import (
	"fmt"
	"maps"
	"slices"

	"github.com/itchyny/gojq"
)

// gojq handles the steps of a path that need no key order: slices, other indexes and errors.
var (
	getStep = compileSnippet(".[$a]")
	setStep = compileSnippet("setpath([$a]; $b)")
)

// draft is a value that one assignment is changing. Consecutive paths share their copies, so that
// assigning to every item takes linear time.
type draft struct {
	value  any
	copied bool
	keys   []string // of a copied object
	// last is the child that was changed last, and lastStep its key or index.
	last     *draft
	lastStep any
}

func (d *draft) child(step, value any) *draft {
	if d.lastStep != step {
		d.lastStep = step
		d.last = &draft{value: value}
	}
	return d.last
}

// share lets the program keep the value at a path: a later change copies it again.
func (d *draft) share(path []any) {
	if len(path) == 0 || !isPlainStep(path[0]) {
		*d = draft{value: d.value}
	} else if d.lastStep == path[0] {
		d.last.share(path[1:])
	}
}

func isPlainStep(step any) bool {
	_, isKey := step.(string)
	i, isIndex := step.(int)
	return isKey || isIndex && i >= 0
}

func (d *draft) set(o *keyOrder, path []any, value any) error {
	if len(path) == 0 {
		*d = draft{value: value}
		return nil
	}
	switch step := path[0].(type) {
	case string:
		if _, ok := d.value.(map[string]any); ok || d.value == nil {
			return d.setMember(o, step, path[1:], value)
		}
	case int:
		items, isArray := d.value.([]any)
		if inRange := step >= 0 && step <= len(items); isArray && inRange {
			return d.setItem(o, step, path[1:], value)
		}
	}
	old, err := getStep(d.value, path[0], nil)
	if err != nil {
		return err
	}
	child := draft{value: old}
	if err := child.set(o, path[1:], value); err != nil {
		return err
	}
	changed, err := setStep(d.value, path[0], child.value)
	*d = draft{value: changed}
	return err
}

func (d *draft) setMember(o *keyOrder, key string, rest []any, value any) error {
	object, _ := d.value.(map[string]any)
	if !d.copied {
		original := object
		object = make(map[string]any, len(original)+1)
		maps.Copy(object, original)
		*d = draft{value: object, copied: true, keys: o.keys(original)}
	}
	old, exists := object[key]
	if !exists {
		d.keys = append(d.keys, key)
	}
	child := d.child(key, old)
	err := child.set(o, rest, value)
	object[key] = child.value
	o.set(object, d.keys)
	return err
}

func (d *draft) setItem(o *keyOrder, i int, rest []any, value any) error {
	items, _ := d.value.([]any)
	if !d.copied {
		items = slices.Clone(items)
		*d = draft{value: items, copied: true}
	}
	if i == len(items) {
		items = append(items, nil)
		d.value = items
	}
	child := d.child(i, items[i])
	err := child.set(o, rest, value)
	items[i] = child.value
	return err
}

// without returns a value without the given paths, which all refer to the original value.
func (o *keyOrder) without(v any, paths [][]any) (any, error) {
	if len(paths) == 0 {
		return v, nil
	}
	if v == nil || deletesAll(paths) {
		return nil, nil
	}
	switch v := v.(type) {
	case map[string]any:
		return o.withoutMembers(v, paths)
	case []any:
		return o.withoutItems(v, paths)
	}
	return nil, errCannotDelete(v, paths[0][0])
}

func deletesAll(paths [][]any) bool {
	return slices.ContainsFunc(paths, func(path []any) bool { return len(path) == 0 })
}

func errCannotDelete(v, step any) error {
	return fmt.Errorf("cannot delete %s from a value of type %s", gojq.Preview(step), gojq.TypeOf(v))
}

func (o *keyOrder) withoutMembers(object map[string]any, paths [][]any) (_ any, err error) {
	byKey := map[string][][]any{}
	for _, path := range paths {
		key, ok := path[0].(string)
		if !ok {
			return nil, errCannotDelete(object, path[0])
		}
		byKey[key] = append(byKey[key], path[1:])
	}
	result := make(map[string]any, len(object))
	keys := make([]string, 0, len(object))
	for _, key := range o.keys(object) {
		if deletesAll(byKey[key]) {
			continue
		}
		keys = append(keys, key)
		if result[key], err = o.without(object[key], byKey[key]); err != nil {
			return nil, err
		}
	}
	o.set(result, keys)
	return result, nil
}

func (o *keyOrder) withoutItems(items []any, paths [][]any) (any, error) {
	indexes := make([]any, len(items))
	for i := range items {
		indexes[i] = i
	}
	byIndex := map[any][][]any{}
	for _, path := range paths {
		selected, rest, err := selectIndexes(indexes, path)
		if err != nil {
			return nil, err
		}
		for _, i := range selected {
			byIndex[i] = append(byIndex[i], rest)
		}
	}
	result := make([]any, 0, len(items))
	for i, item := range items {
		if deletesAll(byIndex[i]) {
			continue
		}
		item, err := o.without(item, byIndex[i])
		if err != nil {
			return nil, err
		}
		result = append(result, item)
	}
	return result, nil
}

// selectIndexes applies the leading slices and index of a path to an array's indexes.
func selectIndexes(indexes, path []any) (selected, rest []any, _ error) {
	for i, step := range path {
		found, err := getStep(indexes, step, nil)
		if err != nil || gojq.TypeOf(step) == "array" {
			return nil, nil, errCannotDelete(indexes, step)
		}
		slice, ok := found.([]any)
		if !ok {
			return []any{found}, path[i+1:], nil
		}
		indexes = slice
	}
	return indexes, nil, nil
}
