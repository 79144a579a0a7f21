package main

import (
	"fmt"
	"go/constant"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// reference matches a qualified name in a recording, such as <net/http>.Client or <./sdk>.Item.
var reference = regexp.MustCompile(`<([\w.][\w./-]*)>\.(\w+)`)

// writer prints Go declarations without bodies, comments or tags.
type writer struct {
	module
	// declarations has the text of each recorded object, by package and name.
	declarations map[string]map[string]string
}

// writeRecording returns the module's public declarations, and the others that they refer to.
func writeRecording(m module) string {
	w := writer{module: m, declarations: map[string]map[string]string{}}
	for path, p := range m.packages {
		for _, name := range p.Scope().Names() {
			if isPublic(path, p.Scope().Lookup(name)) {
				w.add(path, name)
			}
		}
	}
	var text strings.Builder
	fmt.Fprintf(&text, "// Recorded with -record. Do not edit.\nmodule %s\n", m.path)
	for _, path := range slices.Sorted(maps.Keys(w.declarations)) {
		fmt.Fprintf(&text, "\npackage %s\n", path)
		for _, name := range slices.Sorted(maps.Keys(w.declarations[path])) {
			text.WriteString(strings.ReplaceAll(w.declarations[path][name], "<"+path+">.", ""))
		}
	}
	return text.String()
}

// add records an object of the module, and everything that its declaration refers to.
func (w writer) add(path, name string) {
	p := w.packages[path]
	if p == nil || w.declarations[path][name] != "" {
		return
	}
	if w.declarations[path] == nil {
		w.declarations[path] = map[string]string{}
	}
	text := w.declaration(p.Scope().Lookup(name))
	w.declarations[path][name] = text
	for _, match := range reference.FindAllStringSubmatch(text, -1) {
		w.add(match[1], match[2])
	}
}

func (w writer) declaration(object types.Object) string {
	name := object.Name()
	switch o := object.(type) {
	case *types.Const:
		return "const " + name + w.constant(o) + "\n"
	case *types.Var:
		return "var " + name + " " + w.text(o.Type()) + "\n"
	case *types.Func:
		return "func " + w.signature(o) + "\n"
	}
	if alias, ok := object.Type().(*types.Alias); ok {
		return "type " + name + w.parameters(alias.TypeParams()) + " = " + w.text(alias.Rhs()) + "\n"
	}
	named := object.Type().(*types.Named)
	return "type " + name + w.parameters(named.TypeParams()) + " " + w.underlying(named) + "\n" + w.methods(named)
}

func (w writer) text(t types.Type) string {
	return types.TypeString(t, func(p *types.Package) string { return "<" + w.relative(p.Path()) + ">" })
}

// signature leaves out the names of parameters and results, which are free to change.
func (w writer) signature(f *types.Func) string {
	s := f.Signature()
	unnamed := types.NewSignatureType(nil, nil, nil, withoutNames(s.Params()), withoutNames(s.Results()), s.Variadic())
	return f.Name() + w.parameters(s.TypeParams()) + strings.TrimPrefix(w.text(unnamed), "func")
}

func withoutNames(list *types.Tuple) *types.Tuple {
	var unnamed []*types.Var
	for v := range list.Variables() {
		unnamed = append(unnamed, types.NewParam(v.Pos(), v.Pkg(), "", v.Type()))
	}
	return types.NewTuple(unnamed...)
}

// constant returns the type and value, in a form that keeps the kind of an untyped constant.
func (w writer) constant(c *types.Const) string {
	basic := c.Type().Underlying().(*types.Basic)
	value := strings.ReplaceAll(c.Val().ExactString(), "<", `\x3c`) // a string must not look like a reference
	switch {
	case basic.Kind() == types.UntypedRune:
		code, _ := constant.Int64Val(c.Val())
		value = strconv.QuoteRune(rune(code))
	case basic.Info()&types.IsFloat != 0:
		value = "1.0 * " + value // the exact value is an integer or a fraction
	}
	if basic.Info()&types.IsUntyped != 0 {
		return " = " + value
	}
	return " " + w.text(c.Type()) + " = " + value
}

func (w writer) parameters(list *types.TypeParamList) string {
	if list.Len() == 0 {
		return ""
	}
	var all []string
	for p := range list.TypeParams() {
		all = append(all, p.Obj().Name()+" "+w.text(p.Constraint()))
	}
	return "[" + strings.Join(all, ", ") + "]"
}

func (w writer) underlying(named *types.Named) string {
	switch t := named.Underlying().(type) {
	case *types.Struct:
		return block("struct", w.fields(t))
	case *types.Interface:
		var members []string
		for embedded := range t.EmbeddedTypes() {
			members = append(members, w.text(embedded))
		}
		for m := range t.ExplicitMethods() {
			members = append(members, w.signature(m))
		}
		return block("interface", members)
	default:
		return w.text(t)
	}
}

func block(keyword string, members []string) string {
	if len(members) == 0 {
		return keyword + "{}"
	}
	return keyword + " {\n\t" + strings.Join(members, "\n\t") + "\n}"
}

// fields leaves out private fields. They matter only if they make the struct incomparable.
func (w writer) fields(s *types.Struct) (fields []string) {
	incomparable := false
	for f := range s.Fields() {
		switch {
		case f.Embedded():
			fields = append(fields, w.text(f.Type()))
		case f.Exported():
			fields = append(fields, f.Name()+" "+w.text(f.Type()))
		case !types.Comparable(f.Type()):
			incomparable = true
		}
	}
	if incomparable {
		fields = append(fields, "_ func()")
	}
	return fields
}

func (w writer) methods(named *types.Named) string {
	var lines []string
	for m := range named.Methods() {
		if m.Exported() || isInInterface(m) {
			lines = append(lines, "func ("+w.text(m.Signature().Recv().Type())+") "+w.signature(m)+"\n")
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

// isInInterface reports whether an interface in a method's package has a method of that name.
func isInInterface(m *types.Func) bool {
	scope := m.Pkg().Scope()
	return slices.ContainsFunc(scope.Names(), func(name string) bool {
		t := scope.Lookup(name).Type()
		if !types.IsInterface(t) {
			return false
		}
		found, _, _ := types.LookupFieldOrMethod(t, false, m.Pkg(), m.Name())
		return found != nil
	})
}
