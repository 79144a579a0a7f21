package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// dependenciesOf returns the import paths outside the module that recordings refer to.
func dependenciesOf(recordings ...string) (paths []string) {
	for _, text := range recordings {
		for _, match := range reference.FindAllStringSubmatch(text, -1) {
			if !strings.HasPrefix(match[1], ".") {
				paths = append(paths, match[1])
			}
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// reader type-checks the packages of a recording as they are imported.
type reader struct {
	module
	// sections has the declarations of each package, by relative path.
	sections     map[string]string
	dependencies map[string]*types.Package
}

// readRecording returns the recorded module. Types of other modules come from dependencies.
func readRecording(text string, dependencies map[string]*types.Package) (module, error) {
	parts := strings.Split(text, "\npackage ")
	_, path, _ := strings.Cut(parts[0], "\nmodule ")
	if path == "" || len(parts) == 1 {
		return module{}, errors.New("not a recording: it needs a module line and a package")
	}
	r := reader{sections: map[string]string{}, dependencies: dependencies}
	r.module = module{path: strings.TrimSpace(path), packages: map[string]*types.Package{}}
	for _, part := range parts[1:] {
		path, declarations, _ := strings.Cut(part, "\n")
		r.sections[path] = declarations
	}
	for path := range r.sections {
		if _, err := r.Import(path); err != nil {
			return module{}, err
		}
	}
	return r.module, nil
}

// Import implements types.Importer.
func (r reader) Import(path string) (*types.Package, error) {
	if p := r.dependencies[path]; p != nil {
		return p, nil
	}
	if p := r.packages[path]; p != nil {
		return p, nil
	}
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, asGo(r.sections[path]), parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	var errs []error
	cfg := types.Config{Importer: r, IgnoreFuncBodies: true, Error: func(err error) {
		if !err.(types.Error).Soft { // a generic function without a body is a soft error
			errs = append(errs, err)
		}
	}}
	r.packages[path], _ = cfg.Check(r.path+strings.TrimPrefix(path, "."), files, []*ast.File{file}, nil)
	return r.packages[path], errors.Join(errs...)
}

// asGo turns a package's declarations into a source file, with an import for each qualifier.
func asGo(declarations string) string {
	header := "package recorded"
	names := map[string]string{}
	declarations = reference.ReplaceAllStringFunc(declarations, func(qualified string) string {
		match := reference.FindStringSubmatch(qualified)
		path := match[1]
		if names[path] == "" {
			names[path] = fmt.Sprint("import", len(names))
			header += fmt.Sprintf("; import %s %q", names[path], path)
		}
		return names[path] + "." + match[2]
	})
	return header + "\n" + declarations
}
