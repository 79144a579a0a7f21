package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestPortWritesATreeAndNothingOutsideIt(t *testing.T) {
	parent := t.TempDir()
	dir := filepath.Join(parent, "out")
	properties := map[string]any{"directory": dir, "name": "new-{{sftp.path}}", "create_directories": true}
	h := adaptertest.Start(t, adapter(), adaptertest.Endpoint{Name: "out", Properties: properties})
	send := func(path string) error {
		m := adaptertest.Message{ID: uuid.Must(uuid.NewV7()).String(), Context: map[string]string{"sftp.path": path}, Parts: []adaptertest.Part{{Content: []byte(path)}}}
		receipt, err := h.Stage("out", m)
		if err == nil {
			_, err = h.Publish("out", m, receipt, false)
		}
		return err
	}
	for path, want := range map[string]string{"a": "new-a", "acme/a": "acme/new-a", "acme/2027/a": "acme/2027/new-a"} {
		err := send(path)
		if got, _ := os.ReadFile(filepath.Join(dir, want)); err != nil || string(got) != path {
			t.Errorf("%s: got %v, and %q in %s", path, err, got, want)
		}
	}
	for _, path := range []string{
		"../a", "b/../../a", parent + "/a", "b//a", "./a", "b/", ".. /a", `b/..\..\a`, "C:/a", "~b/a", " /a", "b\n/a", ".fairlead-b/a", strings.Repeat("b/", 33) + "a",
	} {
		if err := send(path); !sdk.IsPermanent(err) {
			t.Errorf("%q: got %v, want a permanent error", path, err)
		}
	}
	if os.Symlink(parent, filepath.Join(dir, "link")) == nil { // Windows may refuse
		for _, path := range []string{"link/a", "link/b/a"} {
			if err := send(path); err == nil || sdk.IsDisconnected(err) {
				t.Errorf("%s: got %v, want a failure of this message alone", path, err)
			}
		}
	}
	if err := send("new-a/b/c"); err == nil || sdk.IsDisconnected(err) {
		t.Errorf("below a file: got %v, want a failure of this message alone", err)
	}
	if entries, _ := os.ReadDir(parent); len(entries) != 1 {
		t.Errorf("the directory's parent has %v", entries)
	}
}
