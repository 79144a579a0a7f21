package api

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// This test relies on Rights being complete, which TestEachRoleOnEachRoute checks.
func TestEveryRouteIsDocumented(t *testing.T) {
	const page = "../../docs/reference/api.md"
	data, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	documented := map[string]string{}
	for _, row := range regexp.MustCompile("(?m)^\\| `([A-Z]+ /[^`]*)` \\| (\\w+) \\|").FindAllStringSubmatch(string(data), -1) {
		documented[row[1]] = row[2]
	}
	routes := Rights()
	delete(routes, "GET /") // the 404 handler
	for route, role := range routes {
		if _, path, _ := strings.Cut(route, " "); isPublic(path) {
			role = "none"
		}
		if documented[route] != role {
			t.Errorf("%s gives %s the role %q, want %q", page, route, documented[route], role)
		}
		delete(documented, route)
	}
	for route := range documented {
		t.Errorf("%s lists %s, which does not exist", page, route)
	}
}
