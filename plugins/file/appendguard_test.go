package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

const shareMount = "%s30 22 0:44 / %s rw - nfs nas:/edi rw\n"

// appending opens the file system of a port that appends in the mount's directory.
func appending(t *testing.T, m *mount, name string, multiNode bool) (files.FileSystem, error) {
	t.Helper()
	p, err := decode[sendProperties](t, map[string]any{"directory": m.directory, "name": name, "if_exists": "append"})
	if err != nil {
		t.Fatal(err)
	}
	target := newTarget(m.directory, quiet.Log)
	target.mount = m
	return guardAppends(target, p, sdk.Env{MultiNode: multiNode, Log: quiet.Log})
}

func TestAppendOnAShareNeedsASingleNode(t *testing.T) {
	m, says := mounted(t)
	says(&m.mountinfo, shareMount, rootMount, m.directory)
	if _, err := appending(t, m, "orders.csv", true); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "batch") {
		t.Errorf("several nodes: got %v, want a permanent error with the remedy", err)
	}
	if _, err := appending(t, m, "orders.csv", false); err != nil {
		t.Errorf("one node: %v", err)
	}
	if _, err := appending(t, m, "{{fairlead.id}}.csv", true); err != nil {
		t.Errorf("a file for each message: %v", err)
	}
}

func TestAppendStopsWhenAShareIsMounted(t *testing.T) {
	m, says := mounted(t)
	says(&m.mountinfo, rootMount)
	server, err := appending(t, m, "orders.csv", true)
	if err != nil {
		t.Fatal(err)
	}
	w, err := server.(files.Appender).Append(t.Context(), filepath.Join(m.directory, "local.csv"), 0)
	if err != nil {
		t.Fatalf("a local directory: %v", err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	says(&m.mountinfo, shareMount, rootMount, m.directory)
	path := filepath.Join(m.directory, "orders.csv")
	if _, err := server.(files.Appender).Append(t.Context(), path, 0); !sdk.IsDisconnected(err) {
		t.Errorf("got %v, want Disconnected", err)
	}
	if _, err := os.Stat(path); err == nil {
		t.Error("the file was created")
	}
}
