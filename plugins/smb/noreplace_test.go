package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func TestRenameWithoutReplacing(t *testing.T) {
	t.Parallel()
	s := startSamba(t)
	client := s.client(t)
	s.put(t, "taken", []byte("old"))
	s.put(t, "new", []byte("new"))
	for _, to := range []string{"taken", "TAKEN"} {
		if err := client.Rename(t.Context(), "new", to, false); !errors.Is(err, fs.ErrExist) {
			t.Errorf("rename to %s: got %v, want fs.ErrExist", to, err)
		}
	}
	s.wantFile(t, "taken", "old")
	check(t, client.Mkdir(t.Context(), "dir"))
	check(t, client.Rename(t.Context(), "new", "dir/né😀", false))
	s.wantFile(t, "dir/né😀", "new")

	// Earlier releases leave this lock behind after a crash.
	s = s.another(t)
	sum := sha256.Sum256([]byte("127.txt"))
	lock := fmt.Sprintf(".fairlead-lock-%x.part", sum[:8])
	s.put(t, lock, nil)
	send(t, s.with(map[string]any{"name": "127.txt", "if_exists": "rename"}), "order")
	if got, want := s.names(t), []string{"127.txt"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	// A lock delays a rename, but only while its process is alive.
	s.put(t, "new", []byte("new"))
	from := s.folder + "/new"
	to := s.folder + "/free"
	holder := s.client(t)
	held, err := createLock(t.Context(), holder.Share, lockPath(from, to))
	check(t, err)
	defer held.Close()
	if err := client.Rename(t.Context(), from, to, false); !isInUse(err) {
		t.Fatalf("rename under another process's lock: got %v, want it to wait", err)
	}
	check(t, holder.Close())
	await.Until(t, "the server to delete the lock", func() bool { return len(s.names(t)) == 2 })
	check(t, client.Rename(t.Context(), from, to, false))
}

// The linker does not check the types of a function that is reached through go:linkname.
func TestLinkedDeclarationsMatchTheLibrary(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "github.com/cloudsoda/go-smb2").Output()
	check(t, err)
	dir := strings.TrimSpace(string(out))
	library := declarations(t, dir+"/client.go", dir+"/internal/smb2/*.go", dir+"/internal/utf16le/*.go")
	ours := declarations(t, "noreplace.go")
	for _, name := range []string{"createfile", "setinfo", "packetheader", "createrequest", "mapchars", "setinforequest", "fileid", "encoder"} {
		if ours[name] == "" || ours[name] != library[name] {
			t.Errorf("noreplace.go declares %s as\n%s\nbut the library has\n%s", name, ours[name], library[name])
		}
	}
}

var qualifier = regexp.MustCompile(`\w+\.`)

// declarations returns types and function signatures by name, in lowercase and without package
// names. A receiver counts as the first parameter, whose name is ignored.
func declarations(t *testing.T, patterns ...string) map[string]string {
	t.Helper()
	all := map[string]string{}
	add := func(name *ast.Ident, declared ast.Expr) {
		all[strings.ToLower(name.Name)] = strings.ToLower(qualifier.ReplaceAllString(types.ExprString(declared), ""))
	}
	for _, pattern := range patterns {
		names, err := filepath.Glob(pattern)
		check(t, err)
		for _, name := range names {
			source, err := os.ReadFile(name)
			check(t, err)
			file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
			check(t, err)
			for node := range ast.Preorder(file) {
				switch d := node.(type) {
				case *ast.TypeSpec:
					add(d.Name, d.Type)
				case *ast.FuncDecl:
					if d.Recv != nil {
						d.Type.Params.List = slices.Concat(d.Recv.List, d.Type.Params.List)
					}
					if len(d.Type.Params.List) > 0 {
						d.Type.Params.List[0].Names = nil
					}
					if name := d.Name.Name; name == "createFile" || name == "setInfo" {
						add(d.Name, d.Type)
					}
				}
			}
		}
	}
	return all
}
