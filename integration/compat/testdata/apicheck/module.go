package main

import (
	"fmt"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

// exported starts the merged name of each public object. apidiff requires a capital letter there.
const exported = "Exported:"

// method matches the start of a finding about a method, which names the package twice.
var method = regexp.MustCompile(`^[^ (]+\.(\(\*)?(\./[^ .]*\.)`)

// module is one version of a module, from its source or from a recording.
type module struct {
	path string
	// packages has the module's packages by relative path, such as ./sdk.
	packages map[string]*types.Package
}

// loadSource loads the module in dir, and the given packages of its dependencies by import path.
func loadSource(dir string, imports []string) (m module, dependencies map[string]*types.Package, _ error) {
	cfg := &packages.Config{Dir: dir, Mode: packages.NeedName | packages.NeedTypes | packages.NeedModule}
	loaded, err := packages.Load(cfg, append([]string{"./..."}, imports...)...)
	if err != nil {
		return m, nil, fmt.Errorf("load %s: %w", dir, err)
	}
	m.packages, dependencies = map[string]*types.Package{}, map[string]*types.Package{}
	for _, p := range loaded {
		if p.Module != nil && p.Module.Main {
			m.path = p.Module.Path
			m.packages[m.relative(p.PkgPath)] = p.Types
		} else {
			dependencies[p.PkgPath] = p.Types
		}
	}
	if packages.PrintErrors(loaded) > 0 || len(m.packages) == 0 {
		return m, nil, fmt.Errorf("load %s: the module is empty, does not compile, or lacks a dependency of a recording", dir)
	}
	return m, dependencies, nil
}

// relative shortens the import path of one of the module's packages, and leaves others unchanged.
func (m module) relative(path string) string {
	if strings.HasPrefix(path+"/", m.path+"/") {
		return "." + strings.TrimPrefix(path, m.path)
	}
	return path
}

// importable matches the packages that the README offers for import.
var importable = regexp.MustCompile(`^\./(sdk(/.*)?|runtime/(api|config|node))$`)

// isPublic reports whether users may name an object. The types of other packages count as unexported:
// they matter only where a public name exposes them.
func isPublic(path string, object types.Object) bool {
	return object.Exported() && importable.MatchString(path) && !slices.Contains(strings.Split(path, "/"), "internal")
}

// changes returns apidiff's incompatible findings for two merged packages.
func changes(before, after *types.Package) (lines []string) {
	for _, change := range apidiff.Changes(before, after).Changes {
		if !change.Compatible {
			lines = append(lines, method.ReplaceAllString(strings.ReplaceAll(change.Message, exported, ""), "$2$1"))
		}
	}
	return lines
}

// merge moves all objects into one package, with names such as ./sdk.Item. It consumes the module.
func (m module) merge() *types.Package {
	merged := types.NewPackage("", "merged")
	for path, p := range m.packages {
		for _, name := range p.Scope().Names() {
			object, qualified := p.Scope().Lookup(name), path+"."+name
			if isPublic(path, object) {
				qualified = exported + qualified
			}
			move(object, merged, qualified)
		}
	}
	return merged
}

// move declares an object in another package, under a new name.
func move(object types.Object, to *types.Package, name string) {
	switch o := object.(type) {
	case *types.TypeName:
		// Overwrite the object, because every use of the type points to it.
		*o = *types.NewTypeName(o.Pos(), to, name, resolveGenericAlias(o.Type()))
	case *types.Const:
		object = types.NewConst(o.Pos(), to, name, o.Type(), o.Val())
	case *types.Var:
		object = types.NewVar(o.Pos(), to, name, o.Type())
	case *types.Func:
		object = types.NewFunc(o.Pos(), to, name, o.Signature())
	}
	to.Scope().Insert(object)
}

// resolveGenericAlias returns B for an alias such as A[T any] = B[T], which apidiff does not
// resolve. It returns any other type unchanged.
func resolveGenericAlias(t types.Type) types.Type {
	alias, isAlias := t.(*types.Alias)
	target, isNamed := types.Unalias(t).(*types.Named)
	if !isAlias || !isNamed || alias.TypeParams().Len() != target.TypeArgs().Len() {
		return t
	}
	for i := range alias.TypeParams().Len() {
		param := alias.TypeParams().At(i)
		if target.TypeArgs().At(i) != param || !types.Identical(param.Constraint(), target.TypeParams().At(i).Constraint()) {
			return t
		}
	}
	return target.Origin()
}
