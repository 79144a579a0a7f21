package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// lossyAdvice matches a remedy that names a setting with which a step leaves out content.
var lossyAdvice = regexp.MustCompile(`; .*(\w+: (drop|skip|ignore)|ignore_\w+|allow_empty|head_only|pad_short_lines|(set|or) skip_\w+|set pattern|to skip|to discard)`)

// harmlessAdvice lists the exceptions, which apply only to content without records.
var harmlessAdvice = regexp.MustCompile(`if this line is a title|only if you need none of their content|only if the value merely names the file|if it has only notes|is the header, set skip_|if that is expected, set on_empty|name all columns in fields|allow_empty to (pass on|send) an empty`)

// An operator follows an error's advice, and the step then succeeds, so nobody would notice a loss.
func TestErrorsDoNotRecommendLosingData(t *testing.T) {
	files := token.NewFileSet()
	err := filepath.WalkDir("internal", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if text, ok := n.(*ast.BasicLit); ok && lossyAdvice.MatchString(text.Value) && !harmlessAdvice.MatchString(text.Value) {
				t.Errorf("%s: %s", files.Position(n.Pos()), text.Value)
			}
			_, isField := n.(*ast.Field) // its tag describes a setting
			return !isField
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
