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
		user = `package b; import "m/a"; func Use(*a.Item) {}`
	)
	apicheck := buildAPICheck(t)
	before := recordModule(t, apicheck, map[string]string{"a": "package a" + declarations, "b": user, "internal/gone": "package gone; type T int"})
	for _, tt := range []struct{ name, from, to, want string }{
		{"moved and renamed", "", "", ""},
		{"field added", "Size int;", "Size, Count int;", ""},
		{"private field added", "Name string", "Name string; tags []string", "./a.Item: old is comparable, new is not\n./a.Meta: old is comparable, new is not"},
		{"field removed", "Size int;", "", "./a.Item.Size: removed"},
		{"field changed", "Size int", "Size string", "./a.Item.Size: changed from int to string"},
		{"promoted field removed", "Name string", "", "./a.Item.Name: removed\n./a.Meta.Name: removed"},
		{"generic field removed", "Value T", "", "./a.Box.Value: removed"},
		{"method removed", "Read(", "read(", "./a.(*Item).Read: removed"},
		{"signature changed", "Read(int)", "Read()", "./a.(*Item).Read: changed from func(int) to func()"},
		{"interface extended", "Send(", "Close(); Send(", "./internal/moved.Sink.Close: added"},
		{"constant changed", "= 1", "= 2", "./a.Large: value changed from 1 to 2"},
		{"alias removed", "type Sink = moved.Sink", "", "./a.Sink: removed"},
		{"another type used", "*a.Item", "*a.Meta", "./b.Use: changed from func(*./a.Item) to func(*./a.Meta)"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			after := map[string]string{"a": aliases, "b": user, "internal/moved": "package moved" + strings.ReplaceAll(declarations, "Item", "Message")}
			for dir, source := range after {
				after[dir] = strings.Replace(source, tt.from, tt.to, 1)
			}
			changes := compareAPI(t, apicheck, writeModule(t, after), before)
			if got := strings.ReplaceAll(strings.Join(changes.incompatible, "\n"), "1.0.0 ", ""); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestAPICheckRefusesUnlistedExportsUnderRuntime(t *testing.T) {
	if testing.Short() {
		t.Skip("builds apidiff")
	}
	t.Parallel()
	apicheck := buildAPICheck(t)
	before := recordModule(t, apicheck, map[string]string{"runtime/a": "package a; type Node struct{}"})
	changes := compareAPI(t, apicheck, writeModule(t, map[string]string{
		"runtime/a":            "package a; type Node struct{ Name string }; func (*Node) Stop() {}; func New() {}; func private() {}",
		"runtime/b":            "package b; const Limit = 1",
		"runtime/a/internal/c": "package c; func Hidden() {}",
		"sdk":                  "package sdk; func Serve() {}",
	}), before)
	added := []string{
		"1.0.0 ./runtime/a.(*Node).Stop: added", "1.0.0 ./runtime/a.New: added",
		"1.0.0 ./runtime/a.Node.Name: added", "1.0.0 ./runtime/b.Limit: added",
	}
	check := func(listed ...string) []string {
		list := writeTemporary(t, "list.txt", "# The reason.\n"+strings.Join(listed, "\n"))
		return checkNewExports(t, changes, "1.0.0", list)
	}
	if problems := check(added...); len(problems) > 0 {
		t.Errorf("every name is listed: got %q, want no problem", problems)
	}
	for i, name := range added {
		problems := check(slices.Concat(added[:i], added[i+1:])...)
		if len(problems) != 1 || !strings.HasSuffix(problems[0], name) {
			t.Errorf("got %q, want a refusal of %s", problems, name)
		}
	}
	if problems := check(append(added, "1.0.0 ./runtime/a.Gone: added")...); len(problems) != 1 {
		t.Errorf("got %q, want a refusal of the obsolete entry", problems)
	}
}

// recordModule records a module as version 1.0.0, and returns the file.
func recordModule(t *testing.T, apicheck string, sources map[string]string) string {
	t.Helper()
	return writeTemporary(t, "1.0.0.txt", released.Run(t, "", apicheck, "record", writeModule(t, sources)))
}

// writeModule creates the module m from one source file per directory.
func writeModule(t *testing.T, sources map[string]string) string {
	t.Helper()
	root, files := t.TempDir(), fstest.MapFS{"go.mod": {Data: []byte("module m\ngo 1.26\n")}}
	for dir, source := range sources {
		files[dir+"/source.go"] = &fstest.MapFile{Data: []byte(source)}
	}
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}
	return root
}
