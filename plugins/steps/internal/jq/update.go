package jq

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/itchyny/gojq"
)

// gojq handles the steps of a path that need no key order: slices, other indexes and errors.
var (
	getStep = compileSnippet(".[$a]")
	setStep = compileSnippet("setpath([$a]; $b)")
)

// draft is a value that one assignment or one reduce is changing. It copies an object or array for
// the first change, and then owns the copy and changes it in place.
//
// Only the draft's value refers to an owned container, and only through other owned containers.
type draft struct {
	value any
	order *keyOrder
	owned map[any]*container // by identity
	// largest is the length of the largest container that has been changed.
	largest int
	// undo reverts the changes of a reduce's current item. It is nil for an assignment.
	undo []func()
}

// container is an object with its keys, or an array.
type container struct {
	object map[string]any
	keys   []string
	items  []any
}

// identity is nil for other values than containers. An array shares its identity with its slices.
func identity(v any) any {
	if object, ok := v.(map[string]any); ok {
		return address(object)
	} else if items, _ := v.([]any); cap(items) > 0 {
		return &items[:cap(items)][cap(items)-1]
	}
	return nil
}

// release gives up a part of the draft's value, so that the program can keep it.
func (d *draft) release(v any) {
	id := identity(v)
	if c := d.owned[id]; c != nil {
		delete(d.owned, id)
		for _, member := range c.object {
			d.release(member)
		}
		for _, item := range c.items {
			d.release(item)
		}
	}
}

func (d *draft) own(v any, c *container) {
	if d.owned == nil {
		d.owned = map[any]*container{}
	}
	d.owned[identity(v)] = c
	d.largest = max(d.largest, len(c.object)+len(c.items))
}

func (d *draft) set(v any, path []any, value any) (any, error) {
	if len(path) == 0 {
		if identity(v) != identity(value) {
			d.release(v)
		}
		return value, nil
	}
	object, isObject := v.(map[string]any)
	if key, ok := path[0].(string); ok && (isObject || v == nil) {
		member, err := d.set(object[key], path[1:], value)
		return d.setMember(object, key, member), err
	}
	items, isArray := v.([]any)
	if i, ok := asIndex(path[0], len(items)); ok && isArray && i == len(items) {
		item, err := d.set(nil, path[1:], value)
		return d.append(items, item), err
	} else if ok && i < len(items) {
		item, err := d.set(items[i], path[1:], value)
		return d.setItem(items, i, item), err
	}
	d.owned = nil // gojq's copies and slices share their items
	defer func() { d.owned = nil }()
	old, err := getStep(v, path[0], nil)
	if err != nil {
		return nil, err
	}
	if value, err = d.set(old, path[1:], value); err != nil {
		return nil, err
	}
	return setStep(v, path[0], value)
}

// asIndex returns a whole number as an index from the start.
func asIndex(v any, length int) (int, bool) {
	i, ok := v.(int)
	if text, isText := v.(json.Number); isText {
		n, err := strconv.Atoi(string(text))
		i, ok = n, err == nil
	}
	if i < 0 {
		i += length
	}
	return i, ok && i >= 0
}

func (d *draft) setMember(object map[string]any, key string, value any) map[string]any {
	c := d.owned[address(object)]
	if c == nil {
		c = &container{object: make(map[string]any, len(object)+1), keys: d.order.keys(object)}
		maps.Copy(c.object, object)
	}
	keys := c.keys
	old, exists := c.object[key]
	if !exists {
		c.keys = append(keys, key)
	}
	if d.undo != nil {
		d.undo = append(d.undo, func() {
			if c.object[key] = old; !exists {
				delete(c.object, key)
			}
			d.order.set(c.object, keys)
		})
	}
	c.object[key] = value
	d.order.set(c.object, c.keys)
	d.own(c.object, c)
	return c.object
}

func (d *draft) setItem(items []any, i int, value any) []any {
	items = d.append(items)
	if old := items[i]; d.undo != nil {
		d.undo = append(d.undo, func() { items[i] = old })
	}
	items[i] = value
	return items
}

// append returns an array that the draft owns.
func (d *draft) append(items []any, more ...any) []any {
	if c := d.owned[identity(items)]; c != nil && len(c.items) == len(items) {
		delete(d.owned, identity(items))
	} else {
		items = slices.Clone(items)
	}
	items = append(items, more...)
	d.own(items, &container{items: items})
	return items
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
