package api

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/internal/openapi"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

var update = flag.Bool("update", false, "rewrite openapi.yaml and docs/reference/api.md")

const (
	regenerate = "go test ./runtime/api -run Generated -update"
	pageMarker = "<!-- The rest of this page is generated: " + regenerate + " -->\n"
)

// describedSections returns the routes without their handlers.
func describedSections() []routes.Section {
	described := make([]routes.Section, len(sections))
	for i, section := range sections {
		described[i].Title = section.title
		for _, route := range section.routes {
			described[i].Routes = append(described[i].Routes, route.Route)
		}
	}
	return described
}

func TestGeneratedFilesAreCurrent(t *testing.T) {
	const page = "../../docs/reference/api.md"
	doc, err := openapi.Generate(describedSections(), "apitypes", isPublic)
	if err != nil {
		t.Fatal(err)
	}
	document, err := doc.YAML()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	introduction, _, found := strings.Cut(string(text), pageMarker)
	if !found {
		t.Fatalf("%s needs this line after its introduction: %s", page, pageMarker)
	}
	for path, want := range map[string]string{
		"openapi.yaml": string(document),
		page:           introduction + pageMarker + "\n" + doc.Markdown(),
	} {
		if *update {
			if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := os.ReadFile(path); err != nil {
			t.Error(err)
		} else if string(got) != want {
			t.Errorf("%s is out of date: run %s", path, regenerate)
		}
	}
}
