package compat

import (
	"debug/buildinfo"
	"path/filepath"
	"runtime/debug"
	"slices"
	"testing"
)

func TestEveryAdapterLinksGoPlugin(t *testing.T) {
	mains, err := filepath.Glob("../../plugins/*/main.go")
	if err != nil || len(mains) == 0 {
		t.Fatalf("no adapters found: %v", err)
	}
	if built, _ := filepath.Glob("../../bin/adapters/*"); len(built) == 0 {
		t.Skip("needs the binaries: run make")
	}
	for _, main := range mains {
		path := "../../bin/adapters/fairlead-adapter-" + filepath.Base(filepath.Dir(main))
		info, err := buildinfo.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(info.Deps, func(m *debug.Module) bool { return m.Path == "github.com/hashicorp/go-plugin" }) {
			t.Errorf("%s does not link go-plugin", path)
		}
	}
}
