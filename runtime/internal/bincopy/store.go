// Package bincopy is a node's store of programs. It has the adapters that were pushed or pinned, and
// copies of the installed programs, which let the node start the same version after the installed
// file is replaced or removed.
//
// The store never runs a program. Package distribution decides which pushed and pinned ones it keeps.
package bincopy

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/internal/filesum"
)

const (
	// incomingDir holds files until they are verified.
	incomingDir = "incoming"
	// pushedMarker is an empty file beside a program that came over the network.
	pushedMarker = "pushed"
)

// Store holds programs as DIR/SHA256/NAME. Safe for concurrent use.
type Store struct {
	dir    string
	off    bool // see offVariable
	log    *slog.Logger
	space  func(dir string) (free, total uint64, ok bool)
	budget *datadir.Budget

	mu sync.Mutex
	// incoming has the checksums of the complete files in incomingDir, by path.
	incoming map[string]string
	// copies has the checksums of the installed programs that this process has copied.
	copies map[string]bool
	holds  map[*hold]bool
}

// New returns the store in dir, which it creates when it gets the first program.
func New(dir string, log *slog.Logger) *Store {
	if err := os.RemoveAll(filepath.Join(dir, incomingDir)); err != nil {
		log.Warn("cannot remove incomplete adapter binaries", "error", err)
	}
	return &Store{
		dir: dir, off: os.Getenv(offVariable) == "off", log: log, space: datadir.Space,
		incoming: map[string]string{}, copies: map[string]bool{}, holds: map[*hold]bool{},
	}
}

// UseBudget makes the store share the disk's free space. Call it before the store is used.
func (s *Store) UseBudget(budget *datadir.Budget) { s.budget = budget.For(s.dir) }

// Path returns the location of a program, whether or not the store has it.
func (s *Store) Path(sum, name string) string { return filepath.Join(s.dir, sum, name) }

// Has reports whether the store has a program intact. It reads the file.
func (s *Store) Has(sum, name string) bool { return HasChecksum(s.Path(sum, name), sum) }

// IsPushed reports whether a program may have come over the network.
func (s *Store) IsPushed(sum string) bool {
	_, err := os.Stat(s.Path(sum, pushedMarker))
	return !errors.Is(err, fs.ErrNotExist)
}

// Put stores a program.
func (s *Store) Put(sum, name string, size int64, content io.Reader, pushed bool) error {
	received, err := s.Receive(sum, name, size, content)
	if err != nil {
		return err
	}
	defer s.Discard(received)
	return s.Keep(sum, name, received, pushed)
}

// Receive writes a temporary file and verifies it. The caller must discard the result.
func (s *Store) Receive(sum, name string, size int64, content io.Reader) (path string, err error) {
	dir, err := s.newIncomingDir()
	if err != nil {
		return "", err
	}
	path = filepath.Join(dir, name)
	claim, err := s.budget.Claim(datadir.Backlog, datadir.Usage(s.dir), size, dir)
	if err != nil {
		s.Discard(path)
		return "", err
	}
	defer claim.Release()
	if err := writeVerified(path, sum, size, content); err != nil {
		s.Discard(path)
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.incoming[path] = sum
	return path, nil
}

func (s *Store) newIncomingDir() (string, error) {
	parent := filepath.Join(s.dir, incomingDir)
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return "", err
	}
	return os.MkdirTemp(parent, "")
}

func writeVerified(path, sum string, size int64, content io.Reader) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o700)
	if err != nil {
		return err
	}
	defer f.Close()
	hash := sha256.New()
	if n, err := io.CopyN(io.MultiWriter(f, hash), content, size); err != nil {
		return fmt.Errorf("the transfer stopped after %d of %d bytes: %w", n, size, err)
	}
	if got := hex.EncodeToString(hash.Sum(nil)); got != sum {
		return fmt.Errorf("the file arrived with checksum %.12s instead of %.12s", got, sum)
	}
	return errors.Join(f.Sync(), f.Close())
}

// OpenReceived opens a received file by its checksum.
func (s *Store) OpenReceived(sum string) (*os.File, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for path, received := range s.incoming {
		if received == sum {
			return os.Open(path)
		}
	}
	return nil, fs.ErrNotExist
}

// Discard removes what is left of a received file.
func (s *Store) Discard(received string) {
	s.mu.Lock()
	delete(s.incoming, received)
	s.mu.Unlock()
	_ = os.RemoveAll(filepath.Dir(received)) // otherwise at the next start
}

// Keep moves a received file to its place.
func (s *Store) Keep(sum, name, received string, pushed bool) error {
	if s.Has(sum, name) && checkExecutable(s.Path(sum, name)) == nil {
		return nil // Windows cannot replace a running program
	}
	dir := filepath.Join(s.dir, sum)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if pushed {
		if err := os.WriteFile(s.Path(sum, pushedMarker), nil, 0o600); err != nil {
			return err
		}
	}
	if err := os.Rename(received, s.Path(sum, name)); err != nil {
		return err
	}
	return errors.Join(durable.Directory(dir), durable.Directory(s.dir))
}

// RemoveExcept deletes all programs except those with the given checksums, and the copies of the
// installed ones.
func (s *Store) RemoveExcept(sums []string) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	entries, _ := os.ReadDir(s.dir) // it does not exist at the first start
	for _, e := range entries {
		sum := e.Name()
		if sum == incomingDir || s.copies[sum] || slices.Contains(sums, sum) || s.mayBeCopyLocked(sum) {
			continue
		}
		if err := s.remove(sum); err != nil {
			s.log.Debug("cannot remove an unused program yet; retrying", "error", err)
		}
	}
}

// remove deletes the marker last, so that a pushed program that cannot be deleted keeps it.
func (s *Store) remove(sum string) error {
	dir := filepath.Join(s.dir, sum)
	files, _ := os.ReadDir(dir) // RemoveAll reports the problem
	for _, f := range files {
		if f.Name() == pushedMarker {
			continue
		}
		if err := os.RemoveAll(s.Path(sum, f.Name())); err != nil {
			return err
		}
	}
	return os.RemoveAll(dir)
}

// Checksum returns a file's SHA-256 in lowercase hex.
func Checksum(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	return filesum.Of(f)
}

// HasChecksum reports whether path is a regular file with the given checksum.
func HasChecksum(path, want string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false // opening a FIFO would block
	}
	got, _ := Checksum(path)
	return got == want
}
