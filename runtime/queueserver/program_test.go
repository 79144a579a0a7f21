package queueserver

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
)

func TestRestartUsesTheVersionThatWorked(t *testing.T) {
	dir := t.TempDir()
	installed := filepath.Join(dir, Program+programSuffix)
	if err := os.WriteFile(installed, []byte("one"), 0o755); err != nil {
		t.Fatal(err)
	}
	copies := bincopy.New(t.TempDir(), slog.New(slog.DiscardHandler))
	defer copies.Close()
	s := New(Config{Dirs: []string{dir}, Copies: copies})
	s.saveProgram(installed)
	if err := os.Remove(installed); err != nil {
		t.Fatal(err)
	}
	path, err := s.programPath()
	if content, _ := os.ReadFile(path); string(content) != "one" {
		t.Errorf("got %q from %q, %v, want the saved version", content, path, err)
	}
}
