package bindings

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

func decodeJSON(b *stepBuilder, p *properties) {
	b.requireDesign()
	with := mapping("from", "json", "to", "xml", "dialect", "biztalk")
	root, namespace := p.text("RootNode"), p.text("RootNodeNamespace")
	if root != "" {
		with.add("root", verbatim(root), "")
	}
	if namespace != "" {
		with.add("namespace", verbatim(namespace), "")
		with.add("unqualified", true, "")
	}
	for _, r := range b.c.schemas.deployed {
		if r.Name == root && r.Schema.TargetNamespace == namespace && hasEscapedNames(r) {
			b.needsFor(causeSchema.of(r.TypeName), "schema %s has escaped names, such as a_x0020_b; rename those keys with a transform step", shortened(r.TypeName))
		}
	}
	with.add("nulls", "empty", "")
	with.add("keep_name", true, "")
	b.transform("convert", with)
	b.warn("JSON fails if it has a time with a UTC offset or a key that is not an XML name, because BizTalk's result depends on the server; remove dialect from the convert step to accept it")
	if p.flag("AddMessageBodyForEmptyMessage") {
		b.needs("BizTalk made a document of an empty message, but convert fails it; check that none is empty")
	}
}

func hasEscapedNames(r *biztalk.Root) bool { return bytes.Contains(r.Schema.Content, []byte("_x00")) }

func encodeJSON(b *stepBuilder, p *properties) {
	b.requireDesign()
	types, withoutRoot := b.possibleTypes(), p.flag("RemoveOuterEnvelope")
	if len(types) == 0 {
		b.needsFor(missingSchemas, "the arrays and types of its JSON depend on the schemas; %s, or add a convert step", importSchemas)
		return
	}
	if types = b.narrow(types); len(types) > 1 { // a message of another type must not leave as XML
		b.add(b.typedStep("disassemble", withoutAnnotations(types), mapping()))
	}
	b.forEachType(types, func(r *biztalk.Root) {
		with := &section{fields: mapping("from", "xml", "to", "json", "keep_name", true, "empty_elements", "fail").fields}
		if withoutRoot {
			with.add("root", r.Name, "")
		}
		if err := b.c.schemas.describeJSON(r, with); err != nil {
			b.needsFor(causeSchema.of(r.TypeName), "schema %s: %v; complete its convert step", shortened(r.TypeName), err)
		}
		b.transform("convert", with)
	})
	b.warn(`XML with an empty element fails; check whether BizTalk wrote null or "", and set empty_elements in the convert step`)
}

// withoutAnnotations returns types that are only recognized, and neither split nor promoted.
func withoutAnnotations(types roots) (plain roots) {
	for _, r := range types {
		plain = append(plain, &biztalk.Root{Schema: r.Schema, Name: r.Name})
	}
	return plain
}

var jsonTypes = map[valueKind]string{integerValue: "integer", numberValue: "number", booleanValue: "boolean"}

// describeJSON adds the settings that follow from a schema to a convert step.
func (s *schemaSet) describeJSON(r *biztalk.Root, with *section) error {
	shapes, err := s.shapesOf(r)
	if err != nil {
		return err
	}
	// Arrays are listed without their parents, or a missing element would become an empty array.
	repeats, types := map[string]bool{}, map[string]string{}
	for _, parent := range shapes {
		for _, o := range parent.children {
			name, kind := o.name, jsonTypes[valueKinds[o.builtin]]
			if o.attribute {
				name = "@" + name
			}
			repeated, seen := repeats[name]
			other, typed := types[parent.name+"/"+name]
			switch {
			case o.space != "" && o.space != r.Schema.TargetNamespace, strings.Contains(name, "_x00"):
				return fmt.Errorf("%s is in another namespace, or has an escaped name", shortened(name))
			case seen && repeated != o.repeats, typed && other != kind:
				return fmt.Errorf("the name %s has several definitions", shortened(name))
			}
			repeats[name], types[parent.name+"/"+name] = o.repeats, kind
		}
	}
	if r.Schema.TargetNamespace != "" {
		with.add("namespace", verbatim(r.Schema.TargetNamespace), "")
	} else {
		with.add("namespaces", mapping(), "")
	}
	maps.DeleteFunc(repeats, func(_ string, repeated bool) bool { return !repeated })
	with.add("arrays", slices.Sorted(maps.Keys(repeats)), "")
	with.add("other_repeats", "array", "")
	with.add("varying_shapes", "keep", "") // BizTalk writes an object wherever an element has attributes
	typed := mapping()
	for _, name := range slices.Sorted(maps.Keys(types)) {
		if types[name] != "" {
			typed.add(name, types[name], "")
		}
	}
	with.add("types", typed, "")
	return nil
}
