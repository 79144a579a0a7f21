package handler

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/filelock"
	"github.com/fairlead-io/fairlead/internal/lib/rmtree"
)

const (
	// maxSocketPath is the longest Unix socket path that works on all supported systems.
	// socketSuffix is the maximum length that this package and go-plugin append to the parent
	// directory.
	maxSocketPath = 103
	socketSuffix  = len("/fl-0123456789/plugin-dir0123456789/plugin0123456789")

	socketDirPrefix = "fl-"
	ownerFile       = "owner"
)

// socketDir is a private directory for one process's socket. The runtime holds a lock on a
// file in it, so that directories of killed runtimes can be recognized.
type socketDir struct {
	path  string
	owner *os.File
}

// swept holds the parent directories that this process has already cleaned. Once is enough,
// because a dead runtime leaves nothing new.
var swept sync.Map

// newSocketDir creates a directory below base, or below the system's temporary directory if
// the socket's path would otherwise be too long. The first call for a parent directory also
// removes the directories of killed runtimes.
func newSocketDir(base string) (*socketDir, error) {
	parent := base
	for _, fallback := range []string{os.TempDir(), "/tmp"} {
		// On Windows, go-plugin uses TCP.
		if parent == "" || len(parent)+socketSuffix > maxSocketPath && runtime.GOOS != "windows" {
			parent = fallback
		}
	}
	if _, done := swept.LoadOrStore(parent, true); !done {
		removeAbandoned(parent)
	}
	path, err := os.MkdirTemp(parent, socketDirPrefix)
	if err != nil {
		return nil, err
	}
	d := &socketDir{path: path}
	if err := d.mark(); err != nil {
		d.remove()
		return nil, err
	}
	return d, nil
}

// mark creates the owner file. The file is locked before it gets its final name, because other
// runtimes treat an unlocked owner file as a sign of an abandoned directory.
func (d *socketDir) mark() (err error) {
	// Unlike os.OpenFile, a root opens files so that Windows can rename and remove them.
	dir, err := os.OpenRoot(d.path)
	if err != nil {
		return err
	}
	defer dir.Close()
	if d.owner, err = dir.OpenFile(ownerFile+".new", os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return err
	}
	if err := filelock.Try(d.owner); err != nil {
		if errors.Is(err, errors.ErrUnsupported) {
			return nil // without locks, no directory is marked or removed
		}
		return err
	}
	return dir.Rename(ownerFile+".new", ownerFile)
}

func (d *socketDir) remove() {
	if d.owner != nil {
		d.owner.Close()
	}
	_ = rmtree.Remove(d.path) // a later start removes the rest
}

// removeAbandoned removes the socket directories whose owner file is not locked.
func removeAbandoned(parent string) {
	entries, err := os.ReadDir(parent)
	if err != nil {
		return // creating the new directory will report the error
	}
	for _, e := range entries {
		if !e.IsDir() || !strings.HasPrefix(e.Name(), socketDirPrefix) {
			continue
		}
		path := filepath.Join(parent, e.Name())
		f, err := os.OpenFile(filepath.Join(path, ownerFile), os.O_RDWR, 0)
		if err != nil {
			continue // another program's directory
		}
		abandoned := filelock.Try(f) == nil
		f.Close() // Windows cannot remove it while it is open
		if abandoned {
			_ = rmtree.Remove(path)
		}
	}
}
