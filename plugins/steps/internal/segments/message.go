package segments

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Message is a message that is being written.
type Message struct {
	Standard   *Standard
	Separators Separators
	// Headers has the header of each level, or nil.
	Headers [3]*Segment
	Body    []*Segment

	extensions []*Segment // of the outermost header
	// ownComponent is the component separator that the document itself names, or "".
	ownComponent string
	composites   string // see CompositesProperty
}

// Segment is a segment that is being written.
type Segment struct {
	Tag    string
	values []value
	binary []byte
}

type value struct {
	Position
	text                 string
	isNumber, isVerbatim bool
	// isComponent means that the value is not a whole element.
	isComponent bool
}

func (p Position) compare(q Position) int {
	return cmp.Or(p.Element-q.Element, p.Repetition-q.Repetition, p.Component-q.Component, p.Subcomponent-q.Subcomponent)
}

func (p Position) sharesRepetition(q Position) bool {
	return p.Element == q.Element && p.Repetition == q.Repetition
}

// At returns the position of an element's first value.
func At(element int) Position { return Position{Element: element} }

// Value returns the text at p, or "".
func (s *Segment) Value(p Position) string {
	for _, v := range s.values {
		if v.Position == p {
			return v.text
		}
	}
	return ""
}

// Set replaces the text at p.
func (s *Segment) Set(p Position, text string) { s.set(value{Position: p, text: text}) }

// Default sets the text at p if there is none.
func (s *Segment) Default(p Position, text string) { s.Set(p, cmp.Or(s.Value(p), text)) }

func (s *Segment) set(v value) {
	s.values = slices.DeleteFunc(s.values, func(old value) bool { return old.Position == v.Position })
	if v.text != "" {
		s.values = append(s.values, v)
	}
}

// isComposite reports whether an element has a value after its first position.
func (s *Segment) isComposite(element int) bool {
	return slices.ContainsFunc(s.values, func(v value) bool { return v.Element == element && v.Position != At(element) })
}

// Len returns the number of values that are not empty.
func (s *Segment) Len() int { return len(s.values) }

// Declare sets a header's element that lists separators, and is therefore not escaped.
func (m *Message) Declare(header *Segment, element int, separators string) error {
	if given := header.Value(At(element)); given != "" && given != separators {
		return fmt.Errorf("%s is %.8q, but the separators require %q; remove it, and set separators instead", m.Standard.elementName(header.Tag, element), given, separators)
	}
	header.values = slices.DeleteFunc(header.values, func(v value) bool { return v.Element == element })
	header.set(value{Position: At(element), text: separators, isVerbatim: true})
	return nil
}

// Require returns an error unless the message has a level's header with the given values.
func (m *Message) Require(level int, positions ...Position) error {
	l := m.Standard.Levels[level]
	if m.Headers[level] == nil {
		return fmt.Errorf("the message has no %s; add that header at its top level", l.Header)
	}
	var missing []string
	for _, p := range positions {
		if strings.TrimSpace(m.Headers[level].Value(p)) == "" {
			missing = append(missing, m.Standard.Name(l.Header, p))
		}
	}
	if len(missing) == 0 {
		return nil
	}
	if slices.Equal(missing, []string{m.Standard.Name(l.Header, At(l.Control))}) {
		return fmt.Errorf("%s has no control number; set control_numbers: {%s: PROPERTY} to take it from a counter", l.Header, m.Standard.ControlNames()[level])
	}
	return fmt.Errorf("%s requires a value for %s; add it to the message", l.Header, strings.Join(missing, ", "))
}

func (s *Standard) newMessage(nodes []node, order Order) (*Message, error) {
	if err := order.apply(s, ".", nodes); err != nil {
		return nil, err
	}
	m := &Message{Standard: s, Separators: maps.Clone(s.Separators)}
	for _, n := range nodes {
		var err error
		switch level := s.level(n.name); {
		case n.isNull:
		case n.name == separatorsKey:
			err = m.addSeparators(n)
		case slices.Contains(s.Extensions, n.name):
			extension := &Segment{Tag: n.name}
			m.extensions = append(m.extensions, extension)
			err = m.fill(extension, n)
		case level < 0:
			err = m.addSegment(n)
		case m.Headers[level] != nil:
			err = fmt.Errorf("the message has several %s segments; write several messages instead", n.name)
		default:
			m.Headers[level] = &Segment{Tag: n.name}
			err = m.fill(m.Headers[level], n)
		}
		if err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(m.extensions, func(a, b *Segment) int {
		return slices.Index(s.Extensions, a.Tag) - slices.Index(s.Extensions, b.Tag)
	})
	return m, nil
}

func (m *Message) addSeparators(n node) error {
	if strings.TrimSpace(n.text) != "" {
		return errors.New("separators must have named values, such as element and component")
	}
	written := map[string]string{}
	for _, c := range n.children {
		written[c.name] = c.text
	}
	parsed, err := m.Standard.ParseSeparators(written)
	maps.Copy(m.Separators, parsed)
	m.ownComponent = parsed[Component]
	return err
}

// addSegment adds a segment, followed by those in its loop.
func (m *Message) addSegment(n node) error {
	if n.isNull {
		return nil
	}
	if n.name == listKey {
		i := slices.IndexFunc(n.children, func(c node) bool { return c.name == tagKey })
		if i < 0 {
			return errors.New(`an item of segments has no tag; add one, as in {"tag": "NTE"}`)
		}
		n.name = n.children[i].text
		n.children = slices.Delete(n.children, i, i+1)
	}
	switch {
	case !m.Standard.isTag(n.name):
		return fmt.Errorf("%.40q is not a segment's tag; map the message to segments first, for example with a transform step", n.name)
	case m.Standard.isTrailer(n.name):
		return fmt.Errorf("%s is written automatically; remove it from the message", n.name)
	case !m.Standard.isBodyTag(n.name):
		return fmt.Errorf("%s is a header; move it to the top level of the message", n.name)
	}
	s := &Segment{Tag: n.name}
	m.Body = append(m.Body, s)
	return m.fill(s, n)
}

func (m *Message) fill(s *Segment, n node) error {
	if strings.TrimSpace(n.text) != "" {
		return fmt.Errorf("%s must have named values, such as %s", s.Tag, m.Standard.Name(s.Tag, At(1)))
	}
	seen := map[string]int{}
	for _, c := range n.children {
		var err error
		switch {
		case c.name == tagKey && c.text == s.Tag: // copied from a list
		case m.Standard.isBinaryKey(s.Tag, c.name):
			err = m.addBinary(s, c)
		case c.name == listKey, m.Standard.isTag(c.name):
			err = m.addSegment(c)
		default:
			err = m.addValue(s, c, seen[c.name])
			seen[c.name]++
		}
		if err != nil {
			return err
		}
	}
	// A segment without keys is deliberate, or was read that way.
	lacksValues := len(seen) > 0 && len(s.values) == 0 && s.binary == nil
	if lacksValues && m.Standard.isBodyTag(s.Tag) && !m.Standard.AllowsEmptySegments {
		return fmt.Errorf("all values of %s are null or empty, which receivers reject; supply a value, or leave out the segment by making it null", s.Tag)
	}
	return nil
}

// addValue adds a value, or the components of one repetition.
func (m *Message) addValue(s *Segment, n node, repetition int) error {
	name, isMore := strings.CutSuffix(n.name, moreSuffix)
	p, ok := m.Standard.parseName(s.Tag, name)
	if !ok {
		return fmt.Errorf("%s has the unknown key %.40q; its values have names such as %s", s.Tag, n.name, m.Standard.Name(s.Tag, At(2)))
	}
	if isMore {
		repetition++
	}
	p.Repetition = repetition
	if n.text != "" {
		isComponent := strings.Contains(name[len(s.Tag)+1:], "_")
		s.values = append(s.values, value{Position: p, text: n.text, isNumber: n.isNumber, isComponent: isComponent})
	}
	for _, c := range n.children {
		if !strings.HasPrefix(c.name, name+"_") {
			return fmt.Errorf("%s has the unknown key %.40q; its components have names such as %[1]s_1", name, c.name)
		}
		if err := m.addValue(s, c, repetition); err != nil {
			return err
		}
	}
	return nil
}

// formatHeader is like format, but includes the segments that belong to the outermost header.
func (m *Message) formatHeader(level int, style Style) ([]byte, error) {
	if level > 0 {
		return m.format(m.Headers[level], style)
	}
	header := []byte(style.Prefix)
	for _, s := range slices.Concat(m.Headers[:1], m.extensions) {
		b, err := m.format(s, style)
		if err != nil {
			return nil, err
		}
		header = append(header, b...)
	}
	return header, nil
}

// format returns a segment's text with its terminator.
func (m *Message) format(s *Segment, style Style) (b []byte, err error) {
	slices.SortFunc(s.values, func(a, b value) int { return a.compare(b.Position) })
	implicit := 0
	if level := m.Standard.level(s.Tag); level >= 0 {
		implicit = m.Standard.Levels[level].Implicit
	}
	at := At(implicit)
	b = []byte(s.Tag)
	for i, v := range s.values {
		if v.Element <= implicit {
			continue
		}
		if i+1 < len(s.values) && s.values[i+1].sharesRepetition(v.Position) {
			v.isComponent = true
		}
		if b, err = m.appendValue(b, s, at, v, style); err != nil {
			return nil, fmt.Errorf("%s %w", m.Standard.Name(s.Tag, v.Position), err)
		}
		if len(b) > maxMessageBytes {
			return nil, errTooLarge
		}
		at = v.Position
	}
	return append(b, m.Separators[Terminator]...), nil
}

// appendValue appends the separators that lead from the previous value to v, and then v.
func (m *Message) appendValue(b []byte, s *Segment, previous Position, v value, style Style) ([]byte, error) {
	if v.Position == previous {
		return nil, errors.New("is set twice; remove one of its keys")
	}
	from := [4]int{previous.Element, previous.Repetition, previous.Component, previous.Subcomponent}
	to := [4]int{v.Element, v.Repetition, v.Component, v.Subcomponent}
	for i, name := range [4]string{Element, Repetition, Component, Subcomponent} {
		if to[i] == from[i] {
			continue
		}
		if m.Separators[name] == "" {
			return nil, fmt.Errorf("has %ss, which this version of the standard lacks; give each component its own key, or use one value or a later version in the header", name)
		}
		b = append(b, strings.Repeat(m.Separators[name], to[i]-from[i])...)
		clear(from[i+1:])
	}
	escaped, err := m.escape(s, v, style)
	return append(b, escaped...), err
}
