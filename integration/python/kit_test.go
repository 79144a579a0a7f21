package python

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/authoring/adaptercase"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// The Python example must pass the same conformance kit as the Go adapters.
func TestExamplePassesKit(t *testing.T) {
	t.Parallel()
	dir := sdk(t)
	path := filepath.Join(t.TempDir(), "fairlead-adapter-folder")
	python(t, dir, "-m", "fairlead_sdk", "examples/folder.py", "-o", path)
	passesTheKit(t, path, filepath.Join(dir, "examples", "case.yaml"))
}

// For a network adapter, the kit also stops the server and cuts connections.
func TestNetworkAdapterPassesKit(t *testing.T) {
	t.Parallel()
	dir := sdk(t)
	path := filepath.Join(t.TempDir(), "fairlead-adapter-shelf")
	main, err := filepath.Abs("testdata/shelf.py")
	if err != nil {
		t.Fatal(err)
	}
	python(t, dir, "-m", "fairlead_sdk", main, "-o", path)
	text, err := os.ReadFile("testdata/shelf.yaml")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "case.yaml")
	server := strings.Replace(string(text), "$SERVER", filepath.Join(filepath.Dir(main), "shelf_server.py"), 1)
	if err := os.WriteFile(file, []byte(server), 0o600); err != nil {
		t.Fatal(err)
	}
	passesTheKit(t, path, file, "rejects partial reads", "settles over connections that break", "reports errors during an outage",
		"backs off while unreachable", "settle spares an item that changed",
		"sends once over connections that break", "says that it is disconnected, and recovers", "is killed at each step and delivers once")
}

// passesTheKit runs the named checks, or all checks if none are named.
func passesTheKit(t *testing.T, path, file string, only ...string) {
	t.Helper()
	c, err := adaptercase.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	binary := handler.Inspect(t.Context(), path, nil)
	if binary.Err != nil {
		t.Fatal(binary.Err)
	}
	receive, send := c.Checks(binary)
	for _, check := range append(receive, send...) {
		if len(only) > 0 && !slices.Contains(only, check.Name) {
			continue
		}
		t.Run(check.Name, func(t *testing.T) {
			t.Parallel()
			if o := check.Try(t.Context()); len(o.Problems) > 0 {
				t.Errorf("%s\n%s\nlog:\n%s", strings.Join(o.Problems, "\n"), o.Duty, strings.Join(o.Log, "\n"))
			}
		})
	}
}
