package compat

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
)

func TestAPICheckFollowsAliases(t *testing.T) {
	if testing.Short() {
		t.Skip("builds apidiff")
	}
	t.Parallel()
	const (
		declarations = `
type Item struct { Size int; Meta }
type Meta struct { Name string }
func (*Item) Read(int) {}
type Sink interface { Send(Item) }
type Box[T any] struct { Value T }
type Kind int
const Large Kind = 1`
		aliases = `package a; import "m/internal/moved"
type Item = moved.Message
type Meta = moved.Meta
type Sink = moved.Sink
type Kind = moved.Kind
type Box[T any] = moved.Box[T]
const Large = moved.Large`
		user = `package b; import "m/sdk/a"; func Use(*a.Item) {}`
	)
	apicheck := buildAPICheck(t)
	before := recordModule(t, apicheck, map[string]string{"sdk/a": "package a" + declarations, "sdk/b": user, "internal/gone": "package gone; type T int"})
	for _, tt := range []struct{ name, from, to, want string }{
		{"moved and renamed", "", "", ""},
		{"field added", "Size int;", "Size, Count int;", ""},
		{"private field added", "Name string", "Name string; tags []string", "./sdk/a.Item: old is comparable, new is not\n./sdk/a.Meta: old is comparable, new is not"},
		{"field removed", "Size int;", "", "./sdk/a.Item.Size: removed"},
		{"field changed", "Size int", "Size string", "./sdk/a.Item.Size: changed from int to string"},
		{"promoted field removed", "Name string", "", "./sdk/a.Item.Name: removed\n./sdk/a.Meta.Name: removed"},
		{"generic field removed", "Value T", "", "./sdk/a.Box.Value: removed"},
		{"method removed", "Read(", "read(", "./sdk/a.(*Item).Read: removed"},
		{"signature changed", "Read(int)", "Read()", "./sdk/a.(*Item).Read: changed from func(int) to func()"},
		{"interface extended", "Send(", "Close(); Send(", "./internal/moved.Sink.Close: added"},
		{"constant changed", "= 1", "= 2", "./sdk/a.Large: value changed from 1 to 2"},
		{"alias removed", "type Sink = moved.Sink", "", "./sdk/a.Sink: removed"},
		{"another type used", "*a.Item", "*a.Meta", "./sdk/b.Use: changed from func(*./sdk/a.Item) to func(*./sdk/a.Meta)"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			after := map[string]string{"sdk/a": aliases, "sdk/b": user, "internal/moved": "package moved" + strings.ReplaceAll(declarations, "Item", "Message")}
			for dir, source := range after {
				after[dir] = strings.Replace(source, tt.from, tt.to, 1)
			}
			changes := compareAPI(t, apicheck, writeModule(t, after), before)
			if got := strings.Join(changes, "\n"); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestAPICheckCoversOnlyImportablePackages(t *testing.T) {
	if testing.Short() {
		t.Skip("builds apidiff")
	}
	t.Parallel()
	before, after := map[string]string{}, map[string]string{}
	for _, dir := range []string{"sdk", "sdk/files", "sdk/internal/a", "runtime/node", "runtime/node/groups", "runtime/ledger"} {
		before[dir], after[dir] = "package p; func Gone() {}", "package p; func New() {}"
	}
	apicheck := buildAPICheck(t)
	got := compareAPI(t, apicheck, writeModule(t, after), recordModule(t, apicheck, before))
	slices.Sort(got)
	want := []string{"./runtime/node.Gone: removed", "./sdk.Gone: removed", "./sdk/files.Gone: removed"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// recordModule records a module, and returns the file.
func recordModule(t *testing.T, apicheck string, sources map[string]string) string {
	t.Helper()
	return writeTemporary(t, "api.txt", released.Run(t, "", apicheck, "record", writeModule(t, sources)))
}

// writeModule creates the module m from one source file per directory.
func writeModule(t *testing.T, sources map[string]string) string {
	t.Helper()
	root, files := t.TempDir(), fstest.MapFS{"go.mod": {Data: []byte("module m\ngo 1.27\n")}}
	for dir, source := range sources {
		files[dir+"/source.go"] = &fstest.MapFile{Data: []byte(source)}
	}
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}
	return root
}
