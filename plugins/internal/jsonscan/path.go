package jsonscan

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Path selects at most one value. The empty path selects the whole document.
type Path []level

type level struct {
	key   string
	index int // the key as an array index, or -1
}

var (
	pathLevel        = regexp.MustCompile(`^(?:\.([^.\[\]*?()'"|\\\s]+)|\[(\d+)\]|\["([^"]*)"\]|\['([^']*)'\])`)
	pointerUnescaper = strings.NewReplacer("~1", "/", "~0", "~")
)

// ParsePath parses a path such as order.lines[0].sku, $.order["a.b"], or the JSON Pointer
// /order/lines/0/sku.
func ParsePath(expression string) (Path, error) {
	var path Path
	if pointer, ok := strings.CutPrefix(expression, "/"); ok {
		for key := range strings.SplitSeq(pointer, "/") {
			path = append(path, newLevel(pointerUnescaper.Replace(key)))
		}
		return path, nil
	}
	rest := expression
	if rest == "$" || strings.HasPrefix(rest, "$.") || strings.HasPrefix(rest, "$[") {
		rest = rest[1:]
	} else if rest != "" && rest[0] != '.' && rest[0] != '[' {
		rest = "." + rest
	}
	for rest != "" {
		m := pathLevel.FindStringSubmatch(rest)
		if m == nil {
			return nil, errors.New(`must be a JSON path such as order.lines[0].sku or order["unit price"], without wildcards or filters`)
		}
		path, rest = append(path, newLevel(strings.Join(m[1:], ""))), rest[len(m[0]):]
	}
	return path, nil
}

// Keys returns the path with the given keys or array indexes.
func Keys(keys ...string) (path Path) {
	for _, key := range keys {
		path = append(path, newLevel(key))
	}
	return path
}

// String returns the path in the form order.lines[0].sku, without quoting any key.
func (p Path) String() string {
	var b []byte
	for _, l := range p {
		if l.index >= 0 {
			b = fmt.Appendf(b, "[%s]", l.key)
		} else {
			b = append(append(b, '.'), l.key...)
		}
	}
	return strings.TrimPrefix(string(b), ".")
}

// Rooted is like String, in the form $.order.lines[0].sku.
func (p Path) Rooted() string {
	if len(p) > 0 && p[0].index < 0 {
		return "$." + p.String()
	}
	return "$" + p.String()
}

func newLevel(key string) level {
	if index, err := strconv.ParseUint(key, 10, 31); err == nil {
		return level{key, int(index)}
	}
	return level{key, -1}
}

// Matcher finds a path's value in one document.
type Matcher struct {
	Path Path
	// current and deepest count the levels that match: now, and at most so far.
	current, deepest int
	// base is the depth at which the path starts.
	base int
}

// Match reports whether the scanner's current token starts the selected value. Call it for every
// Value token. A key on the path that appears twice is an error, because programs disagree on which
// value counts.
func (m *Matcher) Match(s *Scanner) (bool, error) {
	depth := s.token.Depth - m.base
	if depth == 0 {
		return len(m.Path) == 0, nil
	}
	m.current = min(m.current, depth-1)
	if m.current < depth-1 || depth > len(m.Path) || !s.isAt(m.Path[depth-1]) {
		return false, nil
	}
	if depth <= m.deepest {
		return false, s.in.At(0, fmt.Errorf("the key %q appears twice in one object; remove one", m.Path[depth-1].key))
	}
	m.current, m.deepest = depth, depth
	return depth == len(m.Path), nil
}

// isAt reports whether the current value has the level's key or index in its container.
func (s *Scanner) isAt(l level) bool {
	parent := s.open[s.token.Depth-1]
	if parent.closer == ']' {
		return parent.values-1 == l.index
	}
	for _, c := range s.key {
		if c == '\\' {
			return Unquote(s.key) == l.key
		}
	}
	return string(s.key[1:len(s.key)-1]) == l.key
}

// Sibling reports whether the value just passed to Match is beside the path, and its key or index.
func (m *Matcher) Sibling(s *Scanner) (name string, isItem, ok bool) {
	depth := s.token.Depth
	if depth > len(m.Path) || m.current != depth-1 {
		return "", false, false
	}
	if parent := s.open[depth-1]; parent.closer == ']' {
		return strconv.Itoa(parent.values - 1), true, true
	}
	return Unquote(s.key), false, true
}
