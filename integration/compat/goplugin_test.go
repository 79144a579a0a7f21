package compat

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
)

func TestEveryAdapterLinksGoPlugin(t *testing.T) {
	t.Parallel()
	var adapters []string
	for _, main := range sourceFiles(t, absolute(t, checkout), "plugins/*/main.go") {
		adapters = append(adapters, filepath.Dir(main))
	}
	if len(adapters) == 0 {
		t.Fatal("no adapters found")
	}
	list := append([]string{"list", "-f", `{{.ImportPath}} {{join .Deps " "}}`}, adapters...)
	for line := range strings.Lines(released.Run(t, checkout, "go", list...)) {
		if packages := strings.Fields(line); !slices.Contains(packages, "github.com/hashicorp/go-plugin") {
			t.Errorf("%s does not link go-plugin", packages[0])
		}
	}
}
