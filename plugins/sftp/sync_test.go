package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// A user who cannot read a directory cannot open it to sync it.
func TestOpenSSHDropBoxNeedsNoDirectorySync(t *testing.T) {
	dir, props := startOpenSSH(t)
	box := filepath.Join(dir, "box")
	if err := errors.Join(os.Mkdir(box, 0o700), os.Chmod(box, 0o333)); err != nil {
		t.Fatal(err)
	}
	k := newSink(t, with(props, "directory", "box"))
	for range 3 {
		send(t, k, newMessage(t, "order"))
	}
	if err := os.Chmod(box, 0o755); err != nil {
		t.Fatal(err)
	}
	if entries, err := os.ReadDir(box); len(entries) != 3 {
		t.Errorf("got %v (%v), want three files", entries, err)
	}
}
