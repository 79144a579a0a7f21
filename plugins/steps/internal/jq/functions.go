package jq

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/itchyny/gojq"
)

func (p *Program) functions() []gojq.CompilerOption {
	return append(slices.Concat(p.decimalFunctions(), p.calendar.functions(), p.strictFunctions()),
		gojq.WithFunction("_received_at", 0, 0, p.receivedAt),
		gojq.WithFunction("_number", 1, 1, exactLiteral),
		gojq.WithFunction("_lookup", 2, 2, p.lookup),
		gojq.WithFunction("order_keys", 1, 1, p.orderKeys),
		gojq.WithFunction("keys_unsorted", 0, 0, p.keysUnsorted),

		// For core.jq and prepare.go.
		gojq.WithFunction("_is_object", 0, 0, isObject),
		gojq.WithFunction("_named_groups", 1, 1, p.namedGroups),
		gojq.WithFunction("_tojson_as_written", 0, 0, p.toJSON),
		gojq.WithFunction("_order_literal", 1, 1, p.orderLiteral),
		gojq.WithFunction("_order_merged", 2, 2, p.orderMerged),
		gojq.WithFunction("_order_added", 1, 1, p.orderAdded),
		gojq.WithFunction("_parse_small", 0, 0, p.parseSmall),
		gojq.WithFunction("_order_parsed", 1, 1, p.orderParsed),
		gojq.WithFunction("_draft", 0, 1, p.newDraft),
		gojq.WithFunction("_draft_value", 0, 0, func(d any, _ []any) any { return d.(*draft).value }),
		gojq.WithFunction("_draft_release", 1, 1, releaseDraft),
		gojq.WithFunction("_draft_set", 2, 2, setDraft),
		gojq.WithFunction("_draft_share", 1, 1, shareDraft),
		gojq.WithFunction("_draft_add", 2, 2, p.withDigitLimit(p.addToDraft)),
		gojq.WithFunction("_draft_commit", 1, 1, commitDraft),
		gojq.WithFunction("_draft_undo", 2, 2, undoDraft),
		gojq.WithFunction("_draft_changes", 0, 0, func(d any, _ []any) any { return len(d.(*draft).undo) }),
		gojq.WithFunction("_search", 2, 2, p.search),
		gojq.WithFunction("_slice_text", 2, 2, p.texts.slice),
		gojq.WithFunction("_join_text", 2, 2, p.texts.join),
		gojq.WithFunction("_delete", 1, 1, p.deletePaths),

		// For missing.go and columns.go.
		gojq.WithFunction("_exactly_one", 3, 3, p.exactlyOne),
		gojq.WithFunction("_header", 0, 0, p.checkHeader),
		gojq.WithFunction("_row", 0, 0, p.checkRow),
		gojq.WithFunction("_csv_row", 0, 0, p.checkRowOrder),
		gojq.WithFunction("_width", 1, 1, p.checkWidth),
		gojq.WithFunction("_cells", 0, 0, p.guardFormulas),
		gojq.WithFunction("_refuse", 1, 1, p.refuseWith),

		// For locate.go.
		gojq.WithFunction("_enter", 0, 0, p.enter),
		gojq.WithFunction("_unwind", 2, 2, p.tracer.unwind),
	)
}

func exactLiteral(_ any, args []any) any { return json.Number(fmt.Sprint(args[0])) }

// lookup returns an array with the entry, or an empty one, because an entry can be null.
func (p *Program) lookup(_ any, args []any) any {
	name, _ := args[0].(string)
	table, ok := p.tables[name].(map[string]any)
	if !ok {
		return fmt.Errorf("lookup: there is no table %s; list it under tables", gojq.Preview(args[0]))
	}
	key, ok := args[1].(string)
	if !ok {
		text, _ := gojq.Marshal(args[1]) // it never fails
		key = string(text)
	}
	if entry, ok := table[key]; ok && args[1] != nil {
		return []any{entry}
	}
	return []any{}
}

func (p *Program) orderKeys(v any, args []any) any {
	object, isObject := v.(map[string]any)
	list, isArray := args[0].([]any)
	if !isObject || !isArray {
		return errors.New("order_keys needs an object as its input and an array of keys as its argument")
	}
	keys := make([]string, len(list))
	for i, key := range list {
		keys[i] = fmt.Sprint(key)
	}
	ordered := maps.Clone(object)
	p.order.set(ordered, presentKeys(object, append(keys, p.order.keys(object)...)))
	return ordered
}

func isObject(v any, _ []any) any { return gojq.TypeOf(v) == "object" }

// namedGroups turns the captures of a match into an object.
func (p *Program) namedGroups(_ any, args []any) any {
	groups := args[0].([]any)
	object := map[string]any{}
	names := make([]string, 0, len(groups))
	for _, item := range groups {
		group := item.(map[string]any)
		if name, ok := group["name"].(string); ok {
			if _, repeated := object[name]; !repeated {
				names = append(names, name)
			}
			object[name] = group["string"]
		}
	}
	p.order.set(object, names)
	return object
}

func (p *Program) orderLiteral(v any, args []any) any {
	p.order.setLiteral(v.(map[string]any), p.literals[args[0].(int)])
	return v
}

func (p *Program) orderMerged(v any, args []any) any {
	p.order.setMerged(v, args[0], args[1])
	return v
}

func (p *Program) orderAdded(v any, args []any) any {
	if sum, ok := v.(map[string]any); ok {
		var keys []string
		for _, term := range args[0].([]any) {
			object, _ := term.(map[string]any) // it may be null
			keys = append(keys, p.order.keys(object)...)
		}
		p.order.set(sum, presentKeys(sum, keys))
	}
	return v
}

func (p *Program) orderParsed(v any, args []any) any {
	d := json.NewDecoder(strings.NewReader(args[0].(string)))
	d.UseNumber()
	p.order.setParsed(v, d)
	return v
}

// newDraft starts a draft of its input, or continues the given one.
func (p *Program) newDraft(v any, args []any) any {
	if len(args) == 0 {
		return &draft{value: v, order: p.order}
	}
	args[0].(*draft).value = v
	return args[0]
}

func releaseDraft(v any, args []any) any {
	args[0].(*draft).release(v)
	return v
}

var errNotPath = errors.New("a path must be an array of keys and indexes")

func setDraft(v any, args []any) any {
	path, ok := args[0].([]any)
	if !ok {
		return errNotPath
	}
	d := v.(*draft)
	changed, err := d.set(d.value, path, args[1])
	if err != nil {
		return fmt.Errorf("cannot set %s: %w", gojq.Preview(path), err)
	}
	d.value = changed
	return d
}

func (p *Program) deletePaths(v any, args []any) any {
	list, ok := args[0].([]any)
	if !ok {
		return errors.New("delpaths needs an array of paths")
	}
	paths := make([][]any, len(list))
	for i, path := range list {
		if paths[i], ok = path.([]any); !ok {
			return errNotPath
		}
	}
	result, err := p.order.without(v, paths)
	if err != nil {
		return err
	}
	return result
}

func (p *Program) keysUnsorted(v any, _ []any) any {
	keys := []any{}
	switch v := v.(type) {
	case map[string]any:
		for _, key := range p.order.keys(v) {
			keys = append(keys, key)
		}
	case []any:
		for i := range v {
			keys = append(keys, i)
		}
	default:
		return fmt.Errorf("%s has no keys", gojq.Preview(v))
	}
	return keys
}
