package segments

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
)

// Raw is a segment from a parser.
type Raw struct {
	Tag string
	// Elements is what follows the tag and its separator.
	Elements []byte
	Syntax   *Syntax
	// Binary is the data of a binary segment, which Elements then excludes.
	Binary []byte
}

// Syntax takes raw segments apart.
type Syntax struct {
	// Separators are in the segments' own encoding.
	Separators Separators
	// Index returns the offset of the first separator that is not escaped, or -1.
	Index func(b []byte, separator string) int
	// Text resolves a value's escapes and character set.
	Text func(b []byte) (string, error)
}

// Encoder turns segments into JSON or XML, as a stream.
type Encoder struct {
	// Messages is the number of messages so far.
	Messages int64
	// Charsets is filled by the parser.
	Charsets Charsets
	// HasOtherRepeats means that an element has repeated although it is not listed in Shape.Arrays.
	HasOtherRepeats bool

	standard   *Standard
	shape      Shape
	loops      loop
	arrays     map[string][]string // by tag
	composites map[string]bool     // see CompositesProperty
	out        Output
	open       []scope // the message, and the loops in it
}

// scope is a message or a pass through a loop.
type scope struct {
	loops loop
	path  string
	last  string // the tag whose array is open
	seen  map[string]bool
}

// NewEncoder returns an encoder for a shape that has been checked.
func NewEncoder(s *Standard, shape Shape, out Output) *Encoder {
	e := &Encoder{standard: s, shape: shape, loops: newLoop(shape.Loops), arrays: map[string][]string{}, out: out}
	e.Charsets = Charsets{}
	e.composites = map[string]bool{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(shape.Arrays))) {
		tag, _ := s.parseElement(name)
		e.arrays[tag] = append(e.arrays[tag], name)
	}
	return e
}

func (e *Encoder) isList() bool { return e.shape.Loops == nil && !e.out.keepsOrder() }

// Begin starts a message with its headers, from the outside in.
func (e *Encoder) Begin(separators Separators, headers []Raw) error {
	if err := e.out.beginMessage(); err != nil {
		return err
	}
	e.Messages++
	e.out.beginObject(separatorsKey)
	for _, name := range separators.Names() {
		if value := separators[name]; value != "" {
			e.out.text(name, withCode(value))
		}
	}
	e.out.end()
	for _, h := range headers {
		e.out.beginObject(h.Tag)
		if err := e.elements(h); err != nil {
			return err
		}
		e.out.end()
	}
	if e.isList() {
		e.out.beginArray(listKey)
	} else {
		e.open = append(e.open, scope{loops: e.loops, seen: map[string]bool{}})
	}
	return e.out.err()
}

// Segment adds a segment to the message.
func (e *Encoder) Segment(s Raw) error {
	if !e.standard.isTag(s.Tag) {
		return errors.New("the segment has no valid tag; check for a segment terminator or line break inside a value")
	}
	var leads loop
	if e.isList() {
		e.out.beginObject(s.Tag)
		e.out.text(tagKey, s.Tag)
	} else {
		if err := e.place(s.Tag); err != nil {
			return err
		}
		leads = e.inner().loops[s.Tag]
		e.out.beginObject(s.Tag)
	}
	if err := e.elements(s); err != nil {
		return err
	}
	if s.Binary != nil {
		e.out.text(e.standard.binaryKey(s.Tag), base64.StdEncoding.EncodeToString(s.Binary))
	}
	if leads == nil {
		e.out.end()
	} else {
		e.open = append(e.open, scope{loops: leads, path: path.Join(e.inner().path, s.Tag), seen: map[string]bool{}})
	}
	return e.out.err()
}

// End ends the message.
func (e *Encoder) End() error {
	if e.isList() {
		e.out.end() // the list
		e.out.end() // the message
	}
	e.closeTo(0)
	return e.out.err()
}

func (e *Encoder) inner() *scope { return &e.open[len(e.open)-1] }

// place closes the loops that a segment ends, and opens the array to which it belongs.
func (e *Encoder) place(tag string) error {
	from := e.inner().path
	if e.loops.contains(tag) {
		depth := len(e.open)
		for depth > 0 && e.open[depth-1].loops[tag] == nil {
			depth--
		}
		if depth == 0 {
			return fmt.Errorf("%s is outside the loops that it is declared in; if it belongs here, add %s to loops", tag, path.Join(from, tag))
		}
		e.closeTo(depth)
	}
	s := e.inner()
	if s.last == tag {
		return nil
	}
	if s.seen[tag] && !e.out.keepsOrder() {
		return s.errInterleaved(tag, from)
	}
	if s.last != "" {
		e.out.end()
	}
	s.last = tag
	s.seen[tag] = true
	e.out.beginArray(tag)
	return nil
}

// errInterleaved refuses to collect segments in one array across others, which would lose their order.
func (s *scope) errInterleaved(tag, from string) error {
	if s.loops[tag] == nil {
		return fmt.Errorf("%s appears again after %s, so a loop is not declared; add its first segment to loops, such as %s or %s",
			tag, s.last, path.Join(s.path, tag), path.Join(s.path, s.last))
	}
	return fmt.Errorf("the loop %s starts again after the loop %s, so one is inside the other; add its path to loops, such as %s or %s",
		tag, s.last, path.Join(from, tag), path.Join(s.path, tag, s.last))
}

// closeTo leaves depth scopes open. A declared loop that did not occur is an empty array.
func (e *Encoder) closeTo(depth int) {
	for len(e.open) > depth {
		s := e.inner()
		if s.last != "" {
			e.out.end()
		}
		for _, tag := range slices.Sorted(maps.Keys(s.loops)) {
			if !s.seen[tag] {
				e.out.beginArray(tag)
				e.out.end()
			}
		}
		e.out.end()
		e.open = e.open[:len(e.open)-1]
	}
}
