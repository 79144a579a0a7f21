package web

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// routeID matches the ID in a call of apiPath or command, in Go, a template or a script.
var routeID = regexp.MustCompile(`(?:apiPath[( ]|command\("[^"]*", )"([^"]*)"`)

// The compiler cannot check route IDs, and some buttons appear only in rare states.
func TestConsoleUsesDeclaredRoutes(t *testing.T) {
	for _, pattern := range []string{"*.go", "templates/*.html", "assets/*.js"} {
		source := readSources(t, pattern)
		if strings.Contains(source, "/v1") {
			t.Errorf("%s spells out a path of the API: use apiPath", pattern)
		}
		calls := routeID.FindAllStringSubmatch(source, -1)
		if len(calls) == 0 {
			t.Errorf("found no route IDs in %s", pattern)
		}
		for _, call := range calls {
			if apiPaths[call[1]] == "" {
				t.Errorf("%s uses the unknown route %q", pattern, call[1])
			}
		}
	}
	for command, remedy := range remedies {
		id := remedy.route
		if apiPaths[id] == "" {
			t.Errorf("the button for %q uses the unknown route %q", command, id)
		}
	}
}

// readSources returns the text of all matching files, except for tests.
func readSources(t *testing.T, pattern string) string {
	t.Helper()
	names, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	var source strings.Builder
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		source.Write(data)
	}
	return source.String()
}
