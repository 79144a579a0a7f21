package config

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const variablesKey = "variables"

// variableUse matches ${var:NAME}, and its escaped form with a second dollar sign.
var variableUse = regexp.MustCompile(`\$?\$\{var:([^${}]*)\}`)

// expansion replaces the variables of one file.
type expansion struct {
	*document
	declared *tree
	used     map[string]bool
	// size is about the number of bytes that the values have added.
	size int
}

// expandVariables replaces each ${var:NAME} with its value and removes the declarations, so that
// validation, redaction and the stored deployment see only the result.
func (d *document) expandVariables() {
	d.value, _ = d.root.plain().(map[string]any) // for the paths in findings
	e := expansion{document: d, declared: newMap(position{}), used: map[string]bool{}}
	if t := d.root.fields[variablesKey]; t != nil && t.kind == mapKind {
		e.declared = t
	} else if t != nil && !isEmpty(t) {
		d.errorf(keyPath{variablesKey}, "write them as NAME: VALUE", "must be a mapping")
	}
	for _, key := range d.root.keys {
		// Access is checked on the application's name as it is written.
		if key != variablesKey && key != "application" {
			d.root.fields[key] = e.expand(d.root.fields[key], keyPath{key})
		}
	}
	for _, name := range e.declared.keys {
		switch at := (keyPath{variablesKey, name}); {
		case !variableName.MatchString(name):
			d.keyErrorf(at, "use only letters, digits and underscores", "%s is not a valid variable name", quoted(name))
		case mentions(e.declared.fields[name], variableUse):
			d.errorf(at, "combine the variables where they are used", "cannot refer to another variable")
		case !e.used[name] && !d.failed():
			d.add(Warning, at, true, "is not used", "refer to it as ${var:"+name+"}, or remove it")
		}
	}
	d.root.remove(variablesKey)
}

func isEscaped(use string) bool { return strings.HasPrefix(use, "$$") }

func (e *expansion) expand(t *tree, p keyPath) *tree {
	for i, item := range t.items {
		t.items[i] = e.expand(item, p.with(strconv.Itoa(i)))
	}
	for _, key := range t.keys {
		t.fields[key] = e.expand(t.fields[key], p.with(key))
	}
	text, _ := t.value.(string)
	if !strings.Contains(text, "${var:") {
		return t
	}
	if variableUse.FindString(text) == text { // the value keeps its type
		if v := e.valueOf(text, p); v != nil {
			return v.copyTo(t.key, t.at)
		}
		return t
	}
	t.value = variableUse.ReplaceAllStringFunc(text, func(use string) string {
		v := e.valueOf(use, p)
		if v == nil {
			return use
		}
		if v.kind != scalarKind {
			e.refuse(p, "use it as the whole value", "%s is %s and cannot be part of a string", use, describe(v.plain(), ""))
			return use
		}
		return v.text()
	})
	return t
}

// valueOf returns nil if a use is escaped or invalid.
func (e *expansion) valueOf(use string, p keyPath) *tree {
	if isEscaped(use) || e.size > MaxStored {
		return nil
	}
	name := use[len("${var:") : len(use)-1]
	v := e.declared.fields[name]
	e.used[name] = true
	switch {
	case v == nil:
		e.refuse(p, e.suggestion(name, e.declared.keys, "variables", "declare it under variables"), "there is no variable %s", quoted(name))
	case isEmpty(v):
		e.refuse(p, "set it with --values FILE or --set variables."+name+"=VALUE", "variable %s has no value", name)
	default:
		if e.size += v.size(); e.size <= MaxStored {
			return v
		}
		e.refuse(p, "use smaller values", "variables expand the deployment beyond %s", megabytes(MaxStored))
	}
	return nil
}

func (e *expansion) refuse(p keyPath, remedy, problem string, args ...any) {
	if !e.isHandled(p) {
		e.errorf(p, remedy, problem, args...)
		e.handle(p)
	}
}

// undeclared rejects overrides of variables that the deployment's own files do not declare. A
// misspelled name would otherwise leave the default in effect.
func (m *merger) undeclared(root *tree, declared []string) {
	for _, name := range variablesOf(root) {
		if slices.Contains(declared, name) {
			continue
		}
		path := pathTo(variablesKey, name)
		f := cmp.Or(m.origins[path], m.origins[variablesKey])
		f.Severity, f.Path, f.Problem = Error, path, "is not declared in the deployment"
		f.Remedy = (&document{findings: m.findings}).suggestion(name, declared, "variables", "declare it there under variables")
		m.findings = append(m.findings, f)
	}
}

func variablesOf(root *tree) []string {
	if t := root.fields[variablesKey]; t != nil {
		return slices.Clone(t.keys)
	}
	return nil
}
