package compat

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/released"
)

// The API's wire types have moved from runtime/api to runtime/api/apitypes, and aliases remain.
// apidiff does not follow an alias into another package. It therefore sees the tree with the move
// undone, and TestMovedNamesHaveAliases checks that this makes no difference to a caller.

// beforeMove lists the releases that need this. Later ones are compared with the tree as it is.
var beforeMove = []string{released.First.Commit, released.Second.Commit}

// undoMove returns a build overlay in which runtime/api defines the wire types, and apitypes has the
// aliases.
func undoMove(t *testing.T) (overlay string) {
	t.Helper()
	api, err := filepath.Abs(filepath.Join(checkout, "runtime/api"))
	if err != nil {
		t.Fatal(err)
	}
	dir, replace := t.TempDir(), map[string]string{}
	write := func(name, content string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for _, name := range sourceFiles(t, checkout, "runtime/api/apitypes/*.go") {
		base := filepath.Base(name)
		moved := strings.Replace(readFile(t, name), "package apitypes", "package api", 1)
		replace[filepath.Join(api, "apitypes", base)], replace[filepath.Join(api, "moved_"+base)] = "", write(base, moved)
		replace[filepath.Join(api, "internal/apitypes", base)] = write("copy_"+base, readFile(t, name))
	}
	// runtime/api imports these packages, so they get a copy of the types to avoid a cycle.
	for i, name := range sourceFiles(t, api, "internal/*/*.go") {
		replace[name] = write(fmt.Sprintf("internal_%d.go", i), strings.ReplaceAll(readFile(t, name), `api/apitypes"`, `api/internal/apitypes"`))
	}
	aliases := filepath.Join(api, "aliases.go")
	reversed := strings.NewReplacer("package api", "package apitypes", "api/apitypes", "api", "apitypes.", "api.").Replace(readFile(t, aliases))
	replace[aliases], replace[filepath.Join(api, "apitypes/aliases.go")] = "", write("reversed.go", reversed)
	data, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	return write("overlay.json", string(data))
}

func TestMovedNamesHaveAliases(t *testing.T) {
	aliases := strings.Join(strings.Fields(readFile(t, filepath.Join(checkout, "runtime/api/aliases.go"))), " ")
	for _, name := range sourceFiles(t, checkout, "runtime/api/apitypes/*.go") {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		want := func(id *ast.Ident, pattern string) {
			if id.IsExported() && !strings.Contains(aliases, strings.ReplaceAll(pattern, "NAME", id.Name)) {
				t.Errorf("runtime/api/aliases.go has no alias for apitypes.%s", id.Name)
			}
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv == nil {
					want(n.Name, "return apitypes.NAME(")
				}
				return false
			case *ast.TypeSpec:
				want(n.Name, " NAME = apitypes.NAME ")
			case *ast.ValueSpec:
				for _, id := range n.Names {
					want(id, " NAME = apitypes.NAME ")
				}
			}
			return true
		})
	}
}
