package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// fakeInstall creates the files that `go install` would, named after their package directories.
func fakeInstall(_ context.Context, source, bin string, _ []string) error {
	for _, name := range []string{"ftp", "fairlead-queue-server"} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("built in "+source), 0o700); err != nil {
			return err
		}
	}
	return nil
}

func TestAdapterInstallPutsAdaptersWhereNodesLook(t *testing.T) {
	c := &cli{env: environment{executable: filepath.Join(t.TempDir(), "fairlead"), goInstall: fakeInstall}}
	if r := fairleadIn(t, c.env, "adapter", "install"); r.code != exitInvalid || !strings.Contains(r.err, "--source") {
		t.Errorf("without a published version or --source: %+v", r)
	}
	if r := fairleadIn(t, c.env, strings.Fields(installHint())[1:]...); r.code != exitOK {
		t.Fatalf("%s: %+v", installHint(), r)
	}
	dirs := c.adapterDirs(nil)
	if !hasAdapters(dirs) {
		t.Fatalf("no adapters in %q", dirs)
	}
	var names []string
	for _, entry := range must2(os.ReadDir(dirs[0])) {
		names = append(names, entry.Name())
	}
	if want := []string{"fairlead-adapter-ftp", "fairlead-queue-server"}; !slices.Equal(names, want) {
		t.Errorf("installed %q, want %q", names, want)
	}
	for _, pkg := range installPackages {
		if _, err := os.Stat(filepath.Join("../..", strings.TrimSuffix(pkg, "..."))); err != nil {
			t.Error(err)
		}
	}
}

func TestAdapterInstallKeepsACustomAdapter(t *testing.T) {
	custom := filepath.Join(t.TempDir(), "fairlead-adapter-s3")
	must(os.WriteFile(custom, []byte("custom"), 0o700))
	install := func(_ context.Context, _, bin string, _ []string) error {
		return os.WriteFile(filepath.Join(bin, "s3"), nil, 0o700)
	}
	must2(installAdapters(t.Context(), install, ".", filepath.Dir(custom)))
	if string(must2(os.ReadFile(custom))) != "custom" {
		t.Error("the custom adapter was overwritten")
	}
}
