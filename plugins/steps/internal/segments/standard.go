// Package segments maps X12, EDIFACT and HL7 v2 messages to and from JSON and XML.
//
// It has no dictionaries. The name and type of a value follow from its position and from a declared
// [Shape], never from what else a message happens to contain. The packages edi and hl7file supply
// each [Standard]'s parser and envelope rules. HL7's fields are called elements here.
package segments

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/trailers"
)

// maxPosition is the highest number of an element, component or subcomponent.
const maxPosition = 999

// Standard is X12, EDIFACT or HL7.
type Standard struct {
	Extension, ContentType string
	// ElementFormat makes an element's name from a tag and a number.
	ElementFormat string
	// Type is the default type of elements.
	Type string
	// AllowsEmptySegments means that receivers accept a segment without values.
	AllowsEmptySegments bool
	// Levels are the envelopes from the outside in. The last is the message's own.
	Levels [3]Level
	// Separators has the default of every separator that the standard knows.
	Separators Separators
	// Extensions are optional segments that follow the outermost header, in their order.
	Extensions []string
	// Binary has the element that holds binary data, by tag. The element before it is the length.
	Binary map[string]int
	// HasSeveral reports whether r has more than one message. It leaves errors to Read.
	HasSeveral func(r io.Reader, given *text.Charset) bool
	// Read passes every message to e.
	Read func(r io.Reader, o ReadOptions, e *Encoder) error
	// Prepare completes and checks the headers and separators of a message that is to be written.
	Prepare func(m *Message, now time.Time) (Style, error)
}

// ReadOptions apply to one input.
type ReadOptions struct {
	// Charset, if set, overrides the character set that a header declares.
	Charset *text.Charset
	// Converted means that this or an earlier step may have changed the bytes that were received.
	Converted bool
	Trailers  *trailers.Policy
}

// Level is a header segment and its trailer, which has a count.
type Level struct {
	Header, Trailer string
	// Control is the header's element with the control number.
	Control int
	// RepeatsControl means that the trailer has the control number too.
	RepeatsControl bool
	// Digits is the width to which the control number is padded with zeros.
	Digits int
	// Implicit is the number of leading elements that no separator precedes, such as MSH-1.
	Implicit int
}

// Style is what a message's headers imply for writing it.
type Style struct {
	// Prefix precedes the outermost header.
	Prefix      string
	Declaration Declaration
	// Escape protects separators in text. Its error continues a sentence that starts with a name.
	Escape func(text string) (string, error)
}

// Position locates a value in a segment. Elements count from 1, and the others from 0.
type Position struct{ Element, Repetition, Component, Subcomponent int }

func (s *Standard) elementName(tag string, element int) string {
	return fmt.Sprintf(s.ElementFormat, tag, element)
}

// Name returns the key that a value has by default.
func (s *Standard) Name(tag string, p Position) string {
	name := s.elementName(tag, p.Element)
	if s.Type == Text && p.Component == 0 {
		return name
	}
	return componentName(name, p.Component, p.Subcomponent)
}

func componentName(element string, component, subcomponent int) string {
	name := element + "_" + strconv.Itoa(component+1)
	if subcomponent > 0 {
		name += "_" + strconv.Itoa(subcomponent+1)
	}
	return name
}

// parseName returns the position that a key has in a segment. Omitted numbers mean the first.
func (s *Standard) parseName(tag, name string) (p Position, ok bool) {
	rest := strings.TrimPrefix(strings.TrimPrefix(name, tag), "_")
	numbers := [3]int{1, 1, 1}
	for i, digits := range strings.SplitN(rest, "_", len(numbers)) {
		n, err := strconv.Atoi(digits)
		if err != nil || n < 1 || n > maxPosition {
			return p, false
		}
		numbers[i] = n
	}
	p = Position{Element: numbers[0], Component: numbers[1] - 1, Subcomponent: numbers[2] - 1}
	return p, strings.HasPrefix(name, s.elementName(tag, p.Element))
}

// parseElement splits the name of a whole element.
func (s *Standard) parseElement(name string) (tag string, ok bool) {
	for _, length := range []int{3, 2} {
		tag = name[:min(length, len(name))]
		if p, ok := s.parseName(tag, name); ok && s.isTag(tag) {
			return tag, name == s.elementName(tag, p.Element)
		}
	}
	return "", false
}

var tagSyntax = regexp.MustCompile(`^[A-Z][A-Z0-9]{1,2}$`)

// isTag excludes tags that are so short that an element's name would look like a tag.
func (s *Standard) isTag(name string) bool {
	if len(name) > 3 || !tagSyntax.MatchString(name) {
		return false
	}
	return len(name) == 3 || len(s.elementName(name, 1)) > 3
}

// isBodyTag reports whether a name is a tag other than a header's or trailer's.
func (s *Standard) isBodyTag(name string) bool {
	return s.isTag(name) && s.level(name) < 0 && !s.isTrailer(name) && !slices.Contains(s.Extensions, name)
}

// level returns the level of a header's tag, or -1.
func (s *Standard) level(tag string) int {
	return slices.IndexFunc(s.Levels[:], func(l Level) bool { return l.Header == tag })
}

func (s *Standard) isTrailer(tag string) bool {
	return slices.ContainsFunc(s.Levels[:], func(l Level) bool { return l.Trailer == tag })
}

// ControlNames returns the elements that hold control numbers, by level.
func (s *Standard) ControlNames() (names []string) {
	for _, l := range s.Levels {
		names = append(names, s.elementName(l.Header, l.Control))
	}
	return names
}
