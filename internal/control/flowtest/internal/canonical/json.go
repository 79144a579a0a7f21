package canonical

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"
)

// escapeKey keeps a key from looking like a path.
var escapeKey = strings.NewReplacer("~", "~0", "/", "~1", "[", "~2", "\n", "~3", "=", "~4")

// json ignores whitespace, escaping and the order of keys. Numbers keep their spelling.
func (w *writer) json(data []byte) error {
	if !utf8.Valid(data) || !json.Valid(data) {
		return errors.New("the content is neither XML nor valid JSON")
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return err
	}
	return w.value(v, "", "", 0)
}

// value writes v. shown is its path with array indexes.
func (w *writer) value(v any, path, shown string, depth int) error {
	if depth > maxDepth {
		return errTooLarge
	}
	if w.skips(path) {
		return nil
	}
	switch v := v.(type) {
	case map[string]any:
		fmt.Fprintf(w, "%s = object\n", shown)
		for _, key := range slices.Sorted(maps.Keys(v)) {
			step := "/" + escapeKey.Replace(key)
			if err := w.value(v[key], path+step, shown+step, depth+1); err != nil {
				return err
			}
		}
	case []any:
		fmt.Fprintf(w, "%s = array\n", shown)
		for i, item := range v {
			if err := w.value(item, path, fmt.Sprintf("%s[%d]", shown, i), depth+1); err != nil {
				return err
			}
		}
	case string:
		fmt.Fprintf(w, "%s = %q\n", shown, v)
	case nil:
		fmt.Fprintf(w, "%s = null\n", shown)
	default:
		fmt.Fprintf(w, "%s = %v\n", shown, v)
	}
	return nil
}
