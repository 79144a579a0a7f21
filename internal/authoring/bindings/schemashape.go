package bindings

import (
	"cmp"
	"errors"
	"fmt"
	"html"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
)

// shape is an element or attribute that a schema declares. The shapes of a recursive schema form cycles.
type shape struct {
	name, space string
	// builtin is the XSD type that the text derives from, or "".
	builtin               string
	attribute, hasDefault bool
	children              []occurrence
}

type occurrence struct {
	*shape
	optional, repeats bool
}

// tree returns a schema's XML. It is empty if the schema cannot be parsed.
func (s *schemaSet) tree(schema *biztalk.Schema) *element {
	if s.parsed[schema] == nil {
		root, _ := new(reader).parse(schema.Content, 1) // lookups report the missing declarations
		s.parsed[schema] = cmp.Or(root, &element{})
	}
	return s.parsed[schema]
}

func declaresDefault(e *element) bool { return e.attribute("default")+e.attribute("fixed") != "" }

// hasDefault reports whether any field of the given name has a default or fixed value.
func (s *schemaSet) hasDefault(schema *biztalk.Schema, name string) bool {
	var search func(*element) bool
	search = func(e *element) bool {
		return e.attribute("name") == name && declaresDefault(e) || slices.ContainsFunc(e.children, search)
	}
	return slices.ContainsFunc(withImports(schema), func(schema *biztalk.Schema) bool { return search(s.tree(schema)) })
}

// shapeReader resolves the declarations of one message type.
type shapeReader struct {
	*schemaSet
	scope  []*biztalk.Schema
	shapes map[*element]*shape
	all    []*shape
	work   int
	err    error
}

// shapesOf returns the shapes of a message type, starting with the root.
func (s *schemaSet) shapesOf(root *biztalk.Root) ([]*shape, error) {
	r := &shapeReader{schemaSet: s, scope: withImports(root.Schema), shapes: map[*element]*shape{}}
	if in, e := r.global(root.Schema.TargetNamespace, root.Name, "element"); e != nil {
		r.declare(in, e, true)
	}
	return r.all, r.err
}

func (r *shapeReader) global(space, name string, kinds ...string) (*biztalk.Schema, *element) {
	for _, in := range r.scope {
		for _, e := range r.tree(in).children {
			if in.TargetNamespace == space && slices.Contains(kinds, e.name) && e.attribute("name") == name {
				return in, e
			}
		}
	}
	r.err = cmp.Or(r.err, fmt.Errorf("the declaration of %s %w", shortened(name), biztalk.ErrNotFound))
	return nil, nil
}

// resolve expands a qualified name in one of e's attributes.
func (r *shapeReader) resolve(in *biztalk.Schema, e *element, qualified string) (space, name string) {
	prefix, name, ok := strings.Cut(qualified, ":")
	if !ok {
		return cmp.Or(e.attribute("xmlns"), r.tree(in).attribute("xmlns")), qualified
	}
	return cmp.Or(e.namespaces()[prefix], r.tree(in).namespaces()[prefix]), name
}

func (r *shapeReader) declare(in *biztalk.Schema, e *element, global bool) *shape {
	if r.shapes[e] == nil {
		s := &shape{name: e.attribute("name"), attribute: e.name == "attribute", hasDefault: declaresDefault(e)}
		if global || cmp.Or(e.attribute("form"), r.tree(in).attribute(e.name+"FormDefault")) == "qualified" {
			s.space = in.TargetNamespace
		}
		r.shapes[e], r.all = s, append(r.all, s)
		r.content(in, e, occurrence{shape: s})
	}
	return r.shapes[e]
}

// content adds what e declares to a shape. to also says how the enclosing groups occur.
func (r *shapeReader) content(in *biztalk.Schema, e *element, to occurrence) {
	const maxWork = 50_000 // also ends circular definitions
	if r.work++; r.work > maxWork {
		r.err = cmp.Or(r.err, errors.New("it is circular or too large"))
	}
	if base := cmp.Or(e.attribute("type"), e.attribute("base")); base != "" && r.err == nil {
		if space, name := r.resolve(in, e, base); space == "http://www.w3.org/2001/XMLSchema" {
			to.builtin = name
		} else if in, definition := r.global(space, name, "complexType", "simpleType"); definition != nil {
			r.content(in, definition, to)
		}
	}
	for _, child := range e.children {
		if r.err == nil && child.name != "annotation" && child.name != "list" && child.name != "union" {
			r.particle(in, child, to)
		}
	}
}

func (r *shapeReader) particle(in *biztalk.Schema, e *element, to occurrence) {
	to.optional = to.optional || e.name == "choice" || e.attribute("minOccurs") == "0" || e.name == "attribute" && e.attribute("use") != "required"
	to.repeats = to.repeats || !slices.Contains([]string{"", "0", "1"}, e.attribute("maxOccurs"))
	reference := e.attribute("ref")
	if reference != "" {
		space, name := r.resolve(in, e, reference)
		if in, e = r.global(space, name, e.name); e == nil {
			return
		}
	}
	if e.name == "element" || e.name == "attribute" {
		child := occurrence{r.declare(in, e, reference != ""), to.optional, to.repeats}
		to.children = append(to.children, child)
	} else {
		r.content(in, e, to)
	}
}

// emptyEnvelope returns an envelope without values or documents, if its schema allows only one such.
func (s *schemaSet) emptyEnvelope(root *biztalk.Root) (string, error) {
	shapes, err := s.shapesOf(root)
	body := bodyPath(root)
	if err != nil || body == nil {
		return "", cmp.Or(err, errors.New("its body XPath is not a plain path"))
	}
	var instance strings.Builder
	err = writeEmpty(&instance, occurrence{shape: shapes[0]}, "", body.Elements)
	return instance.String(), err
}

// writeEmpty writes an element. bound is the namespace of the prefix ns0, and toBody the rest of the
// body's path.
func writeEmpty(w *strings.Builder, o occurrence, bound string, toBody []messagetypes.Level) error {
	const maxBytes = 16 << 10
	if len(toBody) > 0 && !toBody[0].Matches(o.space, []byte(o.name)) {
		toBody = nil
	}
	if w.Len() > maxBytes || toBody == nil && (o.optional || o.repeats || o.hasDefault) {
		return fmt.Errorf("element %s is optional, repeats or has a default", shortened(o.name))
	}
	tag := o.name
	if o.space != "" {
		tag = "ns0:" + tag
	}
	if w.WriteString("<" + tag); o.space != "" && o.space != bound {
		bound = o.space
		w.WriteString(` xmlns:ns0="` + html.EscapeString(bound) + `"`)
	}
	w.WriteString(">")
	var rest []messagetypes.Level
	if len(toBody) > 1 {
		rest = toBody[1:]
	}
	for _, child := range o.children {
		if child.attribute {
			return fmt.Errorf("element %s has attributes", shortened(o.name))
		} else if len(toBody) == 1 {
			continue // the document takes the place of the body's children
		}
		if err := writeEmpty(w, child, bound, rest); err != nil {
			return err
		}
	}
	w.WriteString("</" + tag + ">")
	return nil
}
