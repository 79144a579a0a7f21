package datadir

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
)

// runMonitor starts and stops a monitor as one run of a node does.
func runMonitor(t *testing.T, dir string) Health {
	t.Helper()
	m := StartMonitor(dir, slog.New(slog.DiscardHandler))
	if err := m.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	return m.Health()
}

func TestMonitorDetectsACopiedDirectory(t *testing.T) {
	dir := t.TempDir()
	if fileIdentity(dir) == "" {
		t.Skip("the file system has no stable file identities")
	}
	runMonitor(t, dir)
	moved := filepath.Join(t.TempDir(), "moved")
	if err := os.Rename(dir, moved); err != nil {
		t.Fatal(err)
	}
	if h := runMonitor(t, moved); h.Copy != nil || h.WriteError != nil || h.Total == 0 {
		t.Fatalf("a renamed directory: got %+v, want a healthy original", h)
	}
	path := filepath.Join(moved, stampName)
	older, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	runMonitor(t, moved)
	if err := os.WriteFile(path, older, 0o600); err != nil { // restored in place, which keeps the inode
		t.Fatal(err)
	}
	found := runMonitor(t, moved).Copy
	if found == nil || !found.LastUsed.Before(found.Found) {
		t.Fatalf("a restored directory: got %+v, want a copy", found)
	}
	if again := runMonitor(t, moved).Copy; again == nil || !again.Found.Equal(found.Found) {
		t.Errorf("after a restart: got %+v, want %+v", again, found)
	}
}

func TestMonitorReportsAFailedWrite(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, stampName+".new"), 0o700); err != nil {
		t.Fatal(err)
	}
	if runMonitor(t, dir).WriteError == nil {
		t.Error("no error is reported")
	}
}
