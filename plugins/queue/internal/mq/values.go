package mq

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/big"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/google/uuid"
)

// Header values are broker-neutral. A value is nil, a bool, a sized integer or float, a string, a
// []byte, a time.Time in UTC, a uuid.UUID, a Decimal, a Repeated, a slice of values, or a
// map[string]any or map[any]any of values. If a protocol's headers have no types, its driver uses
// a string for valid UTF-8 and a []byte otherwise.
//
// Context properties are text, so a value travels as its [Text] plus its [TypeOf].

// Decimal is the number Value / 10^Scale.
type Decimal struct {
	Scale uint8
	Value int32
}

// Number returns the number in decimal notation.
func (d Decimal) Number() string {
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(d.Scale)), nil)
	return new(big.Rat).SetFrac(big.NewInt(int64(d.Value)), unit).FloatString(int(d.Scale))
}

// Repeated holds the values of a header that occurs more than once, in order.
type Repeated []any

// maxDepth is the maximum nesting of a value that keeps its type.
const maxDepth = 32

// Text formats a header value as a string.
func Text(value any) string {
	switch v := value.(type) {
	case nil:
		return ""
	case string:
		return validUTF8(v)
	case []byte:
		if utf8.Valid(v) {
			return string(v)
		}
		return base64.StdEncoding.EncodeToString(v)
	case time.Time:
		return v.UTC().Format(time.RFC3339Nano)
	case Repeated:
		texts := make([]string, len(v))
		for i, one := range v {
			texts[i] = Text(one)
		}
		return strings.Join(texts, ", ")
	}
	switch reflect.ValueOf(value).Kind() {
	case reflect.Map, reflect.Slice: // such as x-death
		if text, err := json.Marshal(value); err == nil {
			return string(text)
		}
	}
	return validUTF8(fmt.Sprint(value))
}

func validUTF8(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// TypeOf returns the description that [Typed] needs to restore a value from its [Text]. It is
// empty for a string, a type name such as int32 for other scalars, and a JSON array with the whole
// value if the text is ambiguous. ok is false if the value is not broker-neutral or is nested too
// deeply.
func TypeOf(value any) (description string, ok bool) {
	switch name := scalarName(value); name {
	case "string":
		return "", true
	case "":
	default:
		return name, true
	}
	tree, ok := toTree(value, maxDepth)
	if !ok {
		return "", false
	}
	text, err := json.Marshal(tree)
	return string(text), err == nil
}

// Typed reverses [Text] and [TypeOf]. It returns the text itself if the description does not fit,
// for example because a route has replaced the text.
func Typed(text, description string) any {
	if description == "" {
		return text
	}
	value, ok := parseScalar(description, text)
	if tree := []any(nil); !ok && json.Unmarshal([]byte(description), &tree) == nil {
		value, ok = fromTree(tree, maxDepth)
		ok = ok && Text(value) == text
	}
	if !ok {
		return text
	}
	return value
}

// scalarName returns the type name of a value that parseScalar can restore from its text, or "".
func scalarName(value any) string {
	switch v := value.(type) {
	case nil:
		return "null"
	case bool, int8, int16, int32, int64, uint8, uint16, uint32, uint64, float32, float64:
		return reflect.TypeOf(v).Name()
	case string:
		if utf8.ValidString(v) {
			return "string"
		}
	case []byte:
		if utf8.Valid(v) {
			return "bytes"
		}
		return "base64"
	case time.Time:
		return "timestamp"
	case uuid.UUID:
		return "uuid"
	case Decimal:
		return "decimal"
	}
	return ""
}

var scalarParsers = map[string]func(text string) (any, error){
	"string": func(s string) (any, error) { return s, nil },
	"bytes":  func(s string) (any, error) { return []byte(s), nil },
	"base64": func(s string) (any, error) { return base64.StdEncoding.DecodeString(s) },
	"bool":   func(s string) (any, error) { return strconv.ParseBool(s) },
	"int8":   parseInt[int8], "int16": parseInt[int16], "int32": parseInt[int32], "int64": parseInt[int64],
	"uint8": parseUint[uint8], "uint16": parseUint[uint16], "uint32": parseUint[uint32], "uint64": parseUint[uint64],
	"float64":   func(s string) (any, error) { return strconv.ParseFloat(s, 64) },
	"timestamp": func(s string) (any, error) { return parseTime(s) },
	"uuid":      func(s string) (any, error) { return uuid.Parse(s) },
	"float32": func(s string) (any, error) {
		f, err := strconv.ParseFloat(s, 32)
		return float32(f), err
	},
	"decimal": func(s string) (any, error) {
		var d Decimal
		_, err := fmt.Sscanf(s, "{%d %d}", &d.Scale, &d.Value)
		return d, err
	},
}

func parseScalar(name, text string) (any, bool) {
	parse := scalarParsers[name]
	if parse == nil {
		return nil, name == "null" && text == ""
	}
	value, err := parse(text)
	return value, err == nil
}

func parseInt[T int8 | int16 | int32 | int64](text string) (any, error) {
	n, err := strconv.ParseInt(text, 10, reflect.TypeFor[T]().Bits())
	return T(n), err
}

func parseUint[T uint8 | uint16 | uint32 | uint64](text string) (any, error) {
	n, err := strconv.ParseUint(text, 10, reflect.TypeFor[T]().Bits())
	return T(n), err
}

// parseTime parses RFC 3339 with any year. Publishers often put milliseconds into a field for
// seconds, which gives years far beyond 9999.
func parseTime(text string) (time.Time, error) {
	end := strings.IndexByte(text[min(1, len(text)):], '-') + 1
	year, err := strconv.Atoi(text[:end])
	if err != nil {
		return time.Time{}, err
	}
	const leapYear = 2000
	t, err := time.Parse(time.RFC3339Nano, strconv.Itoa(leapYear)+text[end:])
	return t.AddDate(year-leapYear, 0, 0).UTC(), err
}

// toTree converts a value to a JSON array: a type name, followed by the text or the elements.
func toTree(value any, depth int) (tree []any, ok bool) {
	if name := scalarName(value); name != "" {
		return []any{name, Text(value)}, true
	}
	kind, elements := elementsOf(value)
	if kind == "" || depth == 0 {
		return nil, false
	}
	tree = []any{kind}
	for _, element := range elements {
		branch, ok := toTree(element, depth-1)
		if !ok {
			return nil, false
		}
		tree = append(tree, branch)
	}
	return tree, true
}

// elementsOf takes a compound value apart. A map's elements are its keys and values, alternating.
func elementsOf(value any) (kind string, elements []any) {
	switch v := value.(type) {
	case string: // not valid UTF-8
		return "rawstring", []any{[]byte(v)}
	case []any:
		return "list", v
	case Repeated:
		return "repeated", v
	case map[string]any:
		kind = "table"
	case map[any]any:
		kind = "map"
	}
	r := reflect.ValueOf(value)
	if r.Kind() == reflect.Slice {
		for i := range r.Len() {
			elements = append(elements, r.Index(i).Interface())
		}
		return "array", elements
	}
	if kind != "" {
		keys := r.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(Text(a.Interface()), Text(b.Interface())) })
		for _, key := range keys {
			if element := r.MapIndex(key); element.IsValid() { // a NaN key cannot be looked up
				elements = append(elements, key.Interface(), element.Interface())
			}
		}
	}
	return kind, elements
}

// fromTree reverses toTree.
func fromTree(tree []any, depth int) (any, bool) {
	if len(tree) == 0 {
		return nil, false
	}
	kind, _ := tree[0].(string)
	if text, scalar := tree[len(tree)-1].(string); scalar && len(tree) == 2 {
		return parseScalar(kind, text)
	}
	if depth == 0 {
		return nil, false
	}
	elements := make([]any, len(tree)-1)
	for i := range elements {
		branch, _ := tree[i+1].([]any)
		var ok bool
		if elements[i], ok = fromTree(branch, depth-1); !ok {
			return nil, false
		}
	}
	return assemble(kind, elements)
}

// assemble reverses elementsOf.
func assemble(kind string, elements []any) (any, bool) {
	switch kind {
	case "list":
		return elements, true
	case "repeated":
		return Repeated(elements), true
	case "table":
		return assembleMap[string](elements)
	case "map":
		return assembleMap[any](elements)
	case "array":
		return assembleArray(elements)
	case "rawstring":
		if len(elements) == 1 {
			raw, ok := elements[0].([]byte)
			return string(raw), ok
		}
	}
	return nil, false
}

func assembleMap[K comparable](elements []any) (any, bool) {
	out := make(map[K]any, len(elements)/2)
	for pair := range slices.Chunk(elements, 2) {
		key, ok := pair[0].(K)
		if !ok || len(pair) != 2 || !reflect.TypeOf(key).Comparable() {
			return nil, false
		}
		out[key] = pair[1]
	}
	return out, true
}

func assembleArray(elements []any) (any, bool) {
	if len(elements) == 0 || elements[0] == nil {
		return elements, true
	}
	kind := reflect.TypeOf(elements[0])
	out := reflect.MakeSlice(reflect.SliceOf(kind), len(elements), len(elements))
	for i, element := range elements {
		if reflect.TypeOf(element) != kind {
			return nil, false
		}
		out.Index(i).Set(reflect.ValueOf(element))
	}
	return out.Interface(), true
}
