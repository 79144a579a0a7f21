package jsonscan

import (
	"errors"
	"fmt"
)

// Errors of [Scanner.ReadValues].
var (
	ErrTooLarge = errors.New("the value is too large")
	ErrArray    = errors.New("is an array, not an object")
)

// ReadValues consumes the value that starts with the current token. It returns the text at each path
// within that value as it is written, or nil if there is none.
func (s *Scanner) ReadValues(paths []Path, maxBytes int64) ([][]byte, error) {
	base := s.token.Depth
	matchers, starts, values := make([]Matcher, len(paths)), make([]int, len(paths)), make([][]byte, len(paths))
	for i, path := range paths {
		matchers[i], starts[i] = Matcher{Path: path, base: base}, -1
	}
	var raw []byte
	for t := &s.token; ; {
		start, depth := len(raw), t.Depth-base
		if raw = append(raw, t.Raw...); int64(len(raw)) > maxBytes {
			return nil, ErrTooLarge
		}
		for i := 0; i < len(paths) && (t.Kind == Value || t.Last); i++ {
			if t.Kind == Value {
				if found, err := matchers[i].matchStrictly(s); err != nil {
					return nil, err
				} else if found {
					starts[i] = start
				}
			}
			if t.Last && depth == len(paths[i]) && starts[i] >= 0 && values[i] == nil {
				values[i] = raw[starts[i]:]
			}
		}
		if t.Last && depth == 0 {
			return values, nil
		}
		if _, err := s.Next(); err != nil {
			return nil, err
		}
	}
}

// matchStrictly is like Match, but fails if the path expects a key in an array.
func (m *Matcher) matchStrictly(s *Scanner) (bool, error) {
	found, err := m.Match(s)
	depth := s.token.Depth - m.base
	if s.token.Raw[0] == '[' && m.current == depth && depth < len(m.Path) && m.Path[depth].index < 0 {
		return false, fmt.Errorf("%s %w", m.Path[:depth].Rooted(), ErrArray)
	}
	return found, err
}

// Seek advances to the first token of the value at path. It returns nil as soon as the path cannot
// occur, and never reads beyond its result.
func (s *Scanner) Seek(path Path) (*Token, error) {
	for m := (Matcher{Path: path}); ; {
		t, err := s.Next()
		if err != nil {
			return nil, err
		}
		if t.Kind == Value {
			if found, err := m.Match(s); found || err != nil {
				return t, err
			}
		}
		if t.Last && t.Depth == m.deepest {
			return nil, nil
		}
	}
}
