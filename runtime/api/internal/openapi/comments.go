package openapi

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// comments turns the doc comments of apitypes into descriptions for readers who see only JSON.
type comments struct {
	// text has the comments by "Type" and "Type.Field".
	text map[string]string
	// jsonNames has the fields' JSON names by "Type.Field".
	jsonNames map[string]string
	// values has the expressions of constants and variables by name.
	values map[string]ast.Expr
}

var (
	// identifier matches what may be an exported Go name, with an optional field.
	identifier = regexp.MustCompile(`\b[A-Z]\w*(\.[A-Z]\w*)?\b`)
	docLink    = regexp.MustCompile(`\[([A-Z][\w.]*)\]`)
	nilWord    = regexp.MustCompile(`\bnil\b`)
)

func readComments(dir string) (*comments, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(paths) == 0 {
		return nil, fmt.Errorf("read comments: no Go files in %s", dir)
	}
	c := &comments{text: map[string]string{}, jsonNames: map[string]string{}, values: map[string]ast.Expr{}}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, fmt.Errorf("read comments: %w", err)
		}
		for _, d := range file.Decls {
			if d, ok := d.(*ast.GenDecl); ok {
				c.addDeclaration(d)
			}
		}
	}
	return c, nil
}

func (c *comments) addDeclaration(d *ast.GenDecl) {
	for _, spec := range d.Specs {
		switch spec := spec.(type) {
		case *ast.ValueSpec:
			if len(spec.Values) == 1 {
				c.values[spec.Names[0].Name] = spec.Values[0]
			}
		case *ast.TypeSpec:
			c.text[spec.Name.Name] = d.Doc.Text()
			if s, ok := spec.Type.(*ast.StructType); ok {
				c.addFields(spec.Name.Name, s)
			}
		}
	}
}

// addFields records a struct's fields. A field without a comment shares the previous comment if
// that names it, as in "From and To are the old and new owner".
func (c *comments) addFields(typeName string, s *ast.StructType) {
	previous := ""
	for _, f := range s.Fields.List {
		if len(f.Names) == 0 || f.Tag == nil {
			continue
		}
		name, text := f.Names[0].Name, f.Doc.Text()+f.Comment.Text()
		if text != "" {
			previous = text
		} else if slices.Contains(identifier.FindAllString(previous, -1), name) {
			text = previous
		}
		key := typeName + "." + name
		c.text[key] = text
		c.jsonNames[key], _, _ = strings.Cut(reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get("json"), ",")
	}
}

// describe returns the description of a type, or of one of its fields. Go field names become JSON
// names, and constants become their values.
func (c *comments) describe(t reflect.Type, field string) string {
	key := t.Name()
	if field != "" {
		key += "." + field
	}
	text := strings.Join(strings.Fields(c.text[key]), " ")
	text = nilWord.ReplaceAllString(docLink.ReplaceAllString(text, "$1"), "absent")
	return identifier.ReplaceAllStringFunc(text, func(word string) string {
		if word == key {
			return word
		}
		if name, ok := c.jsonNames[t.Name()+"."+word]; ok {
			return "`" + name + "`"
		}
		if name, ok := c.jsonNames[word]; ok {
			owner, _, _ := strings.Cut(word, ".")
			return "`" + owner + "." + name + "`"
		}
		if value := c.format(c.values[word]); value != "" {
			return value
		}
		return word
	})
}

// format returns the value of a constant or of a list of constants, or "" for anything else.
func (c *comments) format(e ast.Expr) string {
	switch e := e.(type) {
	case nil:
		return ""
	case *ast.Ident:
		return c.format(c.values[e.Name])
	case *ast.CompositeLit:
		var values []string
		for _, element := range e.Elts {
			values = append(values, c.format(element))
		}
		return strings.Join(values, ", ")
	}
	result, err := types.Eval(token.NewFileSet(), nil, token.NoPos, types.ExprString(e))
	switch {
	case err != nil || result.Value == nil:
		return ""
	case result.Value.Kind() == constant.String:
		return "`" + constant.StringVal(result.Value) + "`"
	}
	return result.Value.String()
}
