package testsize

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// CI would never run a test at full size that did less under -short without reporting it.
func TestShortIsUsedOnlyToSkip(t *testing.T) {
	files := token.NewFileSet()
	err := filepath.WalkDir("../../..", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		// The long pass runs integration/ at full size anyway.
		if d.IsDir() && slices.Contains([]string{".git", "bin", "integration", "testdata", "testsize"}, d.Name()) {
			return fs.SkipDir
		}
		if !strings.HasSuffix(path, ".go") {
			return nil
		}
		source, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(source, []byte("testing.Short")) {
			return err
		}
		file, err := parser.ParseFile(files, path, source, 0)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if s, ok := n.(*ast.SelectorExpr); ok && types.ExprString(s) == "testing.Short" {
				t.Errorf("%s: skip the test, or use testsize.Pick", files.Position(s.Pos()))
			}
			return !skips(n)
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// skips reports whether n is an if statement that only skips the test.
func skips(n ast.Node) bool {
	s, ok := n.(*ast.IfStmt)
	if !ok || len(s.Body.List) != 1 {
		return false
	}
	call, ok := s.Body.List[0].(*ast.ExprStmt)
	return ok && strings.Contains(types.ExprString(call.X), ".Skip")
}
