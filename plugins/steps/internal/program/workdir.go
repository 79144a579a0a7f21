package program

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/rmtree"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// WorkDir is the programs' working directory: a private, read-only copy of the step's files.
type WorkDir struct {
	Files map[string][]byte

	mu     sync.Mutex
	path   string // empty until the files are written
	closed bool
}

// Ensure returns the directory. It writes the files the first time, and again if one is gone,
// because systems delete old temporary files.
func (w *WorkDir) Ensure() (string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return "", errors.New("the step is closed")
	}
	if w.path != "" && w.completeLocked() {
		return w.path, nil
	}
	_ = w.removeLocked() // the node removes the rest when the plugin ends
	if err := w.writeLocked(); err != nil {
		return "", errors.Join(fmt.Errorf("write the step's files: %w", err), w.removeLocked())
	}
	return w.path, nil
}

func (w *WorkDir) completeLocked() bool {
	for name := range w.Files {
		if _, err := os.Lstat(filepath.Join(w.path, name)); errors.Is(err, fs.ErrNotExist) {
			return false
		}
	}
	_, err := os.Lstat(w.path)
	return !errors.Is(err, fs.ErrNotExist)
}

func (w *WorkDir) writeLocked() (err error) {
	// The node removes the plugin's private directory, even after a kill. Without a node, the
	// variable is empty, which selects the system's temporary directory.
	if w.path, err = os.MkdirTemp(os.Getenv(protocol.HandlerDirEnv), "command-"); err != nil {
		return err
	}
	for name, content := range w.Files {
		local, err := filepath.Localize(name)
		if err != nil {
			return fmt.Errorf("%q is not a valid relative path on this system", name)
		}
		path := filepath.Join(w.path, local)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(path, content, 0o400); err != nil {
			return err
		}
	}
	return filepath.WalkDir(w.path, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		return os.Chmod(path, 0o500)
	})
}

func (w *WorkDir) removeLocked() error {
	path := w.path
	if w.path = ""; path == "" {
		return nil
	}
	return rmtree.Remove(path)
}

// Close removes the directory.
func (w *WorkDir) Close() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
	return w.removeLocked()
}
