package flatschema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Schema is one XSD file.
type Schema struct {
	// Name is its type name or path. It identifies the schema, and appears in errors.
	Name string
	// Content is UTF-8, or UTF-16 with a byte order mark, whatever its declaration says.
	Content []byte
	// Root selects the root element. The default is the root_reference, or else the first element.
	Root string
}

// Source holds the settings of a flat-file disassembler or assembler.
type Source struct {
	Document Schema
	// Header and Trailer are optional.
	Header, Trailer *Schema
	// Resolve returns the schema for a schemaLocation in the schema with the name from. It may be nil.
	Resolve func(from, location string) (Schema, bool)
	// Charset is the assembler's target character set, which overrides the schema's code page.
	Charset string
	// LayoutFile is the name by which the steps refer to the layout.
	LayoutFile string
}

// Step is a built-in step. Its files are [Source.LayoutFile].
type Step struct {
	Name string
	With map[string]any
}

// Conversion replaces one pipeline component.
type Conversion struct {
	// Layout is a YAML file.
	Layout []byte
	// Steps ends with the convert step, to which the caller may add settings such as bom.
	Steps []Step
	// MessageType is the XML's namespace#root, or its root if it has no namespace.
	MessageType string
	// HasCodePage means that the document schema sets a code page, even if that is UTF-8.
	HasCodePage bool
	// HasWidths means that some fields have a fixed width.
	HasWidths bool
	// PadsWithZeros means that a field has the pad character 0.
	PadsWithZeros bool
}

// Disassembler converts schemas for reading. An error names the annotation or construct that a
// layout cannot reproduce.
func Disassembler(s Source) (*Conversion, error) {
	f, err := s.convert(reading)
	if err != nil {
		return nil, err
	}
	top, ignored, err := f.forReading()
	if err != nil {
		return nil, err
	}
	charset, err := f.charset()
	if err != nil {
		return nil, err
	}
	var steps []Step
	if root := f.document.root; top != root {
		steps = append(steps, Step{"split", map[string]any{"format": "flat", "layout": s.LayoutFile, "path": root.Name}})
		if ignored != nil {
			steps[0].With["ignore_elements"] = ignored
		}
	}
	steps = append(steps, Step{"convert", map[string]any{"from": "flat", "to": "xml", "layout": s.LayoutFile}})
	for _, step := range steps {
		if charset != "" {
			step.With["encoding"] = charset
		}
	}
	return f.conversion(layout{OmitEmpty: f.document.info.flag("suppress_empty_nodes"), Top: *top}, steps)
}

// Assembler is like [Disassembler], but for writing.
func Assembler(s Source) (*Conversion, error) {
	f, err := s.convert(writing)
	if err != nil {
		return nil, err
	}
	top, err := f.forWriting()
	if err == nil && s.Charset == "" {
		s.Charset, err = f.charset()
	}
	if err != nil {
		return nil, err
	}
	with := map[string]any{"from": "xml", "to": "flat", "layout": s.LayoutFile}
	if s.Charset != "" {
		with["output_encoding"] = s.Charset
	}
	// The assembler does not validate, so a missing field is an empty one.
	return f.conversion(layout{OmitEmpty: true, Top: *top}, []Step{{"convert", with}})
}

// file holds the sections of a flat file. The header and the trailer may be nil.
type file struct{ header, document, trailer *section }

func (f file) sections() []*section {
	return slices.DeleteFunc([]*section{f.header, f.document, f.trailer}, func(s *section) bool { return s == nil })
}

func (s Source) convert(d direction) (file, error) {
	var sections [3]*section
	for i, schema := range []*Schema{s.Header, &s.Document, s.Trailer} {
		if schema == nil {
			continue
		}
		sections[i] = &section{name: schema.Name, direction: d, library: library{resolve: s.Resolve}}
		if err := sections[i].convert(*schema); err != nil {
			return file{}, sections[i].errorf("%w", err)
		}
	}
	f := file{sections[0], sections[1], sections[2]}
	for _, s := range f.sections() {
		if s.root.hasWidths() && s.countsBytes() != f.document.countsBytes() {
			return f, s.errorf("count_positions_by_byte differs from the document schema's, which is not supported")
		}
		// When reading, the caller promotes a header's fields, and BizTalk ignores a trailer's.
		if s.promoted != "" && s != f.document && d == writing {
			return f, s.errorf("the promoted property %s is not supported in a header or trailer", s.promoted)
		}
	}
	return f, nil
}

// HeaderName returns the name of the header's entry, given the path of the split step.
func HeaderName(document string) string { return document + "_header" }

// forReading returns the layout's top level, and the entries that belong to no message.
func (f file) forReading() (top *entry, ignored []string, _ error) {
	top = &entry{}
	sections := f.sections()
	for i, s := range sections {
		e := s.root
		e.PadShortLines = s.info.flag("allow_early_termination")
		if i < len(sections)-1 && !e.endsItself() {
			return nil, nil, s.errorf("the root's child_order must be postfix, because another schema follows it")
		}
		if err := e.checkReadable(false, i < len(sections)-1 && !sections[i+1].root.startsWithTag()); err != nil {
			return nil, nil, s.errorf("%w", err)
		}
		switch {
		case s != f.document:
			e.Name = f.document.root.Name + "_trailer"
			if s == f.header {
				e.Name = HeaderName(f.document.root.Name)
			}
			ignored = append(ignored, e.Name)
		case e.takesAllRecords():
		case e.endsItself() || e.Order == "prefix":
			e.Occurs = occurs{1, unbounded}
		case e.Order == "infix" && s.info.flag("allow_message_breakup_of_infix_root"):
			e.Occurs = occurs{1, unbounded}
			e = &entry{Delimiter: e.Delimiter, Order: "infix", Fields: entries{e}}
		}
		top.Fields = append(top.Fields, e)
	}
	if root := f.document.root; len(sections) == 1 && !root.Occurs.repeats() {
		return root, nil, nil
	}
	return top, ignored, nil
}

// forWriting returns the layout's top level. The header and the trailer have no names, so they are
// written from their defaults.
func (f file) forWriting() (*entry, error) {
	body := *f.document.root
	if len(f.sections()) == 1 {
		return &body, nil
	}
	top := &entry{identity: body.identity}
	body.identity = identity{}
	for _, s := range f.sections() {
		e := s.root
		if s == f.document {
			e = &body
		} else if err := e.makeConstant(); err != nil {
			return nil, s.errorf("%w", err)
		}
		top.Fields = append(top.Fields, e)
	}
	return top, nil
}

// charset returns the character set of the header or else the document, or "" for UTF-8.
func (f file) charset() (string, error) {
	for _, s := range f.sections() {
		if page := s.info["codepage"]; page != "" && s != f.trailer {
			name, ok := charsetOf(page)
			if !ok {
				return "", s.errorf("codepage=%q is not supported", page)
			}
			return name, nil
		}
	}
	return "", nil
}

func (f file) conversion(l layout, steps []Step) (*Conversion, error) {
	if l.Dialect = "biztalk"; f.document.countsBytes() {
		l.WidthUnit = "bytes"
	}
	text, err := l.marshal()
	if err != nil {
		return nil, fmt.Errorf("write the layout for %s: %w", f.document.name, err)
	}
	root := f.document.root
	return &Conversion{text, steps, strings.TrimPrefix(root.Namespace+"#"+cmp.Or(root.XMLName, root.Name), "#"), f.document.info["codepage"] != "", l.Top.hasWidths(), l.Top.padsWithZeros()}, nil
}
