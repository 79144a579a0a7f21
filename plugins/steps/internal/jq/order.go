package jq

import (
	"encoding/json"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"weak"
)

// keyOrder records the order in which each object's keys were written, which gojq's maps lose. An
// object is identified by its address, and never changes once a program can see it.
type keyOrder struct {
	// record has the objects of the current record, which all live until the next one.
	record map[*byte][]string
	// lastKeys has the last key list that was read with each first key, which similar objects share.
	lastKeys map[string][]string

	// others has all other objects. It must not keep them alive, because a loop can copy a large
	// object many times.
	mu     sync.Mutex
	others map[weak.Pointer[byte]][]string
}

func newKeyOrder() *keyOrder { return &keyOrder{others: map[weak.Pointer[byte]][]string{}} }

func (o *keyOrder) startRecord() {
	o.record = map[*byte][]string{}
	o.lastKeys = map[string][]string{}
}

// add records all keys of an object in the current record. It does not retain the slice.
func (o *keyOrder) add(object map[string]any, keys []string) {
	if len(keys) < 2 {
		return
	}
	if !slices.Equal(o.lastKeys[keys[0]], keys) {
		o.lastKeys[keys[0]] = slices.Clone(keys)
	}
	o.record[address(object)] = o.lastKeys[keys[0]]
}

// pinRecordOrder keeps the order of the current record's objects for as long as they are in use.
func (o *keyOrder) pinRecordOrder() {
	for object, keys := range o.record {
		o.remember(object, keys)
	}
	o.startRecord()
}

func address(object map[string]any) *byte { return (*byte)(reflect.ValueOf(object).UnsafePointer()) }

// keys returns an object's keys in order. The caller must not modify them. Without a recorded
// order, as for the results of match, they are sorted.
func (o *keyOrder) keys(object map[string]any) []string {
	keys, ok := o.record[address(object)]
	if !ok && len(object) > 1 {
		id := weak.Make(address(object))
		o.mu.Lock()
		keys, ok = o.others[id]
		o.mu.Unlock()
	}
	if ok {
		return slices.Clip(keys)
	}
	return slices.Sorted(maps.Keys(object))
}

// set records all keys of a new object. It retains the slice.
func (o *keyOrder) set(object map[string]any, keys []string) {
	if len(object) > 1 {
		o.remember(address(object), keys)
	}
}

// maxFlatObjects and maxFlatText limit the memory that setLiteral keeps alive.
const maxFlatObjects, maxFlatText = 1024, 256

// setLiteral is set for an object literal. A flat object lives until the next record, which is cheaper
// than a weak pointer.
func (o *keyOrder) setLiteral(object map[string]any, keys []string) {
	if o.record == nil || len(o.record) >= maxFlatObjects || !isFlat(object) {
		o.set(object, keys)
		return
	}
	o.record[address(object)] = keys
}

func isFlat(object map[string]any) bool {
	for _, value := range object {
		switch value := value.(type) {
		case []any, map[string]any:
			return false
		case string:
			if len(value) > maxFlatText {
				return false
			}
		}
	}
	return true
}

func (o *keyOrder) remember(object *byte, keys []string) {
	id := weak.Make(object)
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, known := o.others[id]; !known {
		runtime.AddCleanup(object, o.forget, id)
	}
	o.others[id] = keys
}

func (o *keyOrder) forget(id weak.Pointer[byte]) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.others, id)
}

// setMerged orders the result of left + right or left * right.
func (o *keyOrder) setMerged(result, left, right any) {
	object, _ := result.(map[string]any)
	l, _ := left.(map[string]any)
	r, _ := right.(map[string]any)
	if l == nil || r == nil {
		return
	}
	if address(object) == address(l) || address(object) == address(r) {
		return // an operand was passed on unchanged
	}
	keys := o.keys(l)
	for _, key := range o.keys(r) {
		if _, shared := l[key]; shared {
			o.setMerged(object[key], l[key], r[key])
		} else {
			keys = append(keys, key)
		}
	}
	o.set(object, keys)
}

// setParsed orders the objects in a value, given a decoder of the valid JSON that it came from.
func (o *keyOrder) setParsed(v any, d *json.Decoder) {
	switch start, _ := d.Token(); start {
	case json.Delim('{'):
		object, _ := v.(map[string]any)
		var keys []string
		for d.More() {
			token, _ := d.Token()
			key, _ := token.(string)
			keys = append(keys, key)
			o.setParsed(object[key], d)
		}
		o.set(object, presentKeys(object, keys))
	case json.Delim('['):
		items, _ := v.([]any)
		for i := 0; d.More(); i++ {
			var item any
			if i < len(items) { // a repeated key may have replaced this array
				item = items[i]
			}
			o.setParsed(item, d)
		}
	default:
		return
	}
	_, _ = d.Token() // the closing bracket
}

// presentKeys returns the first occurrence of each candidate that the object has.
func presentKeys(object map[string]any, candidates []string) []string {
	keys := make([]string, 0, len(object))
	seen := make(map[string]bool, len(object))
	for _, key := range candidates {
		if _, ok := object[key]; ok && !seen[key] {
			seen[key] = true
			keys = append(keys, key)
		}
	}
	return keys
}
