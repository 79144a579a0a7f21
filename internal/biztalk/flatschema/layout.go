package flatschema

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"

	"go.yaml.in/yaml/v3"
)

// layout is the file that plugins/steps/docs/flat-files.md describes.
type layout struct {
	Dialect   string `yaml:"dialect"`
	WidthUnit string `yaml:"width_unit,omitempty"`
	OmitEmpty bool   `yaml:"omit_empty,omitempty"`
	Top       entry  `yaml:",inline"`
}

type identity struct {
	Name      string `yaml:"name,omitempty"`
	XMLName   string `yaml:"xml_name,omitempty"`
	XML       string `yaml:"xml,omitempty"`
	Namespace string `yaml:"namespace,omitempty"`
}

type entry struct {
	identity `yaml:",inline"`
	Occurs   occurs `yaml:"occurs,omitempty"`

	Tag             quoted `yaml:"tag,omitempty"`
	TagOffset       *int   `yaml:"tag_offset,omitempty"`
	Delimiter       quoted `yaml:"delimiter,omitempty"`
	Order           string `yaml:"order,omitempty"`
	RepeatDelimiter quoted `yaml:"repeat_delimiter,omitempty"`
	TrimDelimiters  bool   `yaml:"trim_delimiters,omitempty"`
	PadShortLines   bool   `yaml:"pad_short_lines,omitempty"`

	Type        string `yaml:"type,omitempty"`
	Format      string `yaml:"format,omitempty"`
	Width       int    `yaml:"width,omitempty"`
	MinWidth    int    `yaml:"min_width,omitempty"`
	Align       string `yaml:"align,omitempty"`
	Pad         quoted `yaml:"pad,omitempty"`
	Quote       quoted `yaml:"quote,omitempty"`
	AlwaysQuote bool   `yaml:"always_quote,omitempty"`
	Escape      quoted `yaml:"escape,omitempty"`
	Default     quoted `yaml:"default,omitempty"`

	Fields  entries `yaml:"fields,omitempty"`
	Records entries `yaml:"records,omitempty"`
	Choice  entries `yaml:"choice,omitempty"`
}

// entries is written even if it is empty, as for a record that has only a tag.
type entries []*entry

func (e entries) IsZero() bool { return e == nil }

// quoted is text in which white space matters.
type quoted string

func (q quoted) MarshalYAML() (any, error) {
	return &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: string(q)}, nil
}

const unbounded = math.MaxInt

// occurs is a range. The zero value means once.
type occurs struct{ min, max int }

func (o occurs) IsZero() bool  { return !o.repeats() && !o.varies() }
func (o occurs) repeats() bool { return o.max > 1 }
func (o occurs) varies() bool  { return o.min != o.max }

func (o occurs) MarshalYAML() (any, error) {
	if o.max == unbounded {
		return fmt.Sprintf("%d..*", o.min), nil
	}
	return fmt.Sprintf("%d..%d", o.min, o.max), nil
}

func (l layout) marshal() ([]byte, error) {
	var root yaml.Node
	if err := root.Encode(l); err != nil {
		return nil, err
	}
	compact(&root)
	var text bytes.Buffer
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	err := cmp.Or(encoder.Encode(&root), encoder.Close())
	return text.Bytes(), err
}

// compact puts each field on one line.
func compact(n *yaml.Node) {
	n.Style = yaml.FlowStyle
	for _, child := range n.Content {
		if child.Kind != yaml.ScalarNode {
			n.Style = 0
			compact(child)
		}
	}
}

func (e *entry) children() entries { return slices.Concat(e.Fields, e.Records, e.Choice) }
func (e *entry) isField() bool     { return e.Fields == nil && e.Records == nil && e.Choice == nil }

func (e entries) all(holds func(*entry) bool) bool {
	return !slices.ContainsFunc(e, func(child *entry) bool { return !holds(child) })
}

func (e *entry) hasWidths() bool {
	return e.Width > 0 || slices.ContainsFunc(e.children(), (*entry).hasWidths)
}

func (e *entry) padsWithZeros() bool {
	return e.Pad == "0" || slices.ContainsFunc(e.children(), (*entry).padsWithZeros)
}

// endsItself reports whether the entry's end can be found without a delimiter of its parent.
func (e *entry) endsItself() bool {
	switch children := e.children(); {
	case e.isField():
		return e.Width > 0
	case e.Order == "postfix":
		return true
	case e.Choice != nil || len(children) == 0:
		return children.all((*entry).endsItself)
	default:
		return e.Delimiter == "" && children[len(children)-1].endsItself()
	}
}

func (e *entry) startsWithTag() bool {
	if e.Tag != "" || e.isField() {
		return e.Tag != ""
	}
	for _, child := range e.children() {
		if !child.startsWithTag() {
			return false
		}
		if e.Choice == nil && (child.Occurs.min > 0 || child.Occurs.IsZero()) {
			break
		}
	}
	return true
}

// takesAllRecords reports whether a document has an open-ended list, and no tag marks the start of
// the next document. If such a root could repeat, a malformed record could pass for that start.
func (e *entry) takesAllRecords() bool {
	children := e.children()
	if e.Tag != "" || len(children) > 1 && e.startsWithTag() {
		return false
	}
	return slices.ContainsFunc(children, func(child *entry) bool {
		sameLevel := child.Delimiter == "" || e.Delimiter == "" || child.Delimiter == e.Delimiter
		return child.Occurs.max == unbounded || sameLevel && child.takesAllRecords()
	})
}

// checkReadable returns an error if a field's end cannot be found. delimited describes the
// enclosing record, and followed is set if untagged content comes next.
func (e *entry) checkReadable(delimited, followed bool) error {
	switch {
	case e.Fields != nil:
		followed, delimited = followed && !delimited, e.Delimiter != ""
	case !e.isField():
	case e.Width == 0 && !delimited && (followed || e.Occurs.repeats()):
		return fmt.Errorf("%s cannot be read, because it has no pos_length and its record has no child_delimiter", e.Name)
	case e.Occurs.repeats() && e.Occurs.varies() && followed:
		return fmt.Errorf("%s cannot be read, because with its maxOccurs and no repeating_delimiter it would take the values after it", e.Name)
	}
	children := e.children()
	for i, child := range children {
		next := followed
		if e.Choice == nil && i < len(children)-1 {
			next = !children[i+1].startsWithTag() || !delimited && child.isField()
		}
		if err := child.checkReadable(delimited, next && e.RepeatDelimiter == ""); err != nil {
			return err
		}
	}
	return nil
}

// makeConstant removes the names from a header or trailer.
func (e *entry) makeConstant() error {
	if e.Choice != nil || e.Occurs.repeats() || e.Occurs.varies() && !e.isField() {
		return fmt.Errorf("%s: minOccurs, maxOccurs and xs:choice are not supported in an assembler's header or trailer", cmp.Or(e.Name, "group"))
	}
	e.identity, e.Occurs = identity{}, occurs{}
	for _, child := range e.children() {
		if err := child.makeConstant(); err != nil {
			return err
		}
	}
	return nil
}
