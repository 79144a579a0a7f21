package api

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/acl"
	"github.com/fairlead-io/fairlead/internal/lib/neterr"
)

const (
	// maxSocketPath is the longest path that fits in sockaddr_un with its terminating NUL.
	maxSocketPath = 107
	socketMode    = 0o660
	staleProbe    = time.Second
)

// listenUnix listens on a unix socket with mode 0660, or an equivalent ACL on Windows. Closing the
// listener removes the file.
func listenUnix(path string) (net.Listener, error) {
	if len(path) > maxSocketPath {
		return nil, fmt.Errorf("socket path %s is %d bytes long; the limit is %d; set listen.socket to a shorter path", path, len(path), maxSocketPath)
	}
	if err := createSocketDir(filepath.Dir(path)); err != nil {
		return nil, fmt.Errorf("create the socket's directory: %w", err)
	}
	if err := removeStale(path); err != nil {
		return nil, err
	}
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, fmt.Errorf("listen on socket: %w", err)
	}
	if err := errors.Join(os.Chmod(path, socketMode), acl.Restrict(path)); err != nil {
		_ = l.Close()
		return nil, fmt.Errorf("set the socket's mode: %w", err)
	}
	return l, nil
}

// createSocketDir creates a directory that other users cannot enter. It does not change an existing
// one.
func createSocketDir(dir string) error {
	if info, err := os.Stat(dir); err == nil && info.IsDir() {
		return nil
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	return acl.Restrict(dir)
}

// removeStale removes a leftover socket file. The kernel refuses a connection only if no process
// is listening, so a refusal proves that the socket is stale.
func removeStale(path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("stat the socket: %w", err)
	}
	if info.Mode().Type() != fs.ModeSocket {
		return fmt.Errorf("%s exists and is not a socket; remove it or set listen.socket to another path", path)
	}
	conn, err := net.DialTimeout("unix", path, staleProbe)
	switch {
	case err == nil:
		_ = conn.Close()
		return fmt.Errorf("another process is listening on %s; stop it or set listen.socket to another path", path)
	case errors.Is(err, neterr.ErrRefused):
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove the stale socket: %w", err)
		}
		return nil
	case errors.Is(err, fs.ErrNotExist):
		return nil
	default:
		return fmt.Errorf("check whether %s is in use: %w", path, err)
	}
}
