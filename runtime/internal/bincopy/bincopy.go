// Package bincopy saves copies of the programs that a node starts, so that the node can still start
// the same version after the installed file is replaced or removed.
//
// A copy is only a fallback. Callers run the installed file while it is unchanged, because a program
// may need the files beside it, and a machine's policy may allow programs only in certain directories.
package bincopy

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/internal/filesum"
)

// reserve is the disk space that copies leave free for the ledger and for messages.
const reserve = 2 << 30

// offVariable turns copies off if its value is "off". It is for nodes whose programs never change,
// and for machines that start many short-lived nodes.
const offVariable = "FAIRLEAD_ADAPTER_COPIES"

var errChanged = errors.New("the file has changed since it was verified")

// Store holds copies as DIR/SHA256/NAME. Safe for concurrent use. A nil Store saves nothing.
type Store struct {
	dir   string
	off   bool // see offVariable
	log   *slog.Logger
	space func(dir string) (free, total uint64, ok bool)

	mu sync.Mutex
	// held has the open files that stand in for copies, by checksum.
	held map[string]*os.File
}

// New returns the store in dir, which it creates when it saves the first copy.
func New(dir string, log *slog.Logger) *Store {
	return &Store{dir: dir, off: os.Getenv(offVariable) == "off", log: log, space: datadir.Space, held: map[string]*os.File{}}
}

// Save copies the program at path, whose checksum must be sum. If that is not possible, it logs the
// reason. On Linux it then holds the file open, which protects against everything except a write
// to the file itself.
func (s *Store) Save(path, sum string) Program {
	p := Program{Installed: path}
	if s == nil {
		return p
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	original, err := os.Open(path)
	if err != nil {
		s.log.Warn("cannot copy a program to the data directory", "path", path, "error", err)
		return p
	}
	defer original.Close()
	p.saved, _ = original.Stat() // without it, the program counts as changed

	if s.off {
		p.Copy = s.holdLocked(path, sum)
		return p
	}
	target := filepath.Join(s.dir, sum, filepath.Base(path))
	err = s.write(target, original, sum)
	if err == nil {
		p.Copy = target
		return p
	}
	_ = os.Remove(target)
	s.log.Warn("cannot copy a program to the data directory; do not overwrite it while the node runs", "path", path, "error", err)
	if errors.Is(err, errChanged) {
		p.saved = nil
		return p
	}
	p.Copy = s.holdLocked(path, sum)
	return p
}

// write ensures that target is a usable copy.
func (s *Store) write(target string, original *os.File, sum string) error {
	if !hasContent(target, original) {
		if err := s.copy(target, original); err != nil {
			return err
		}
	}
	// The original's checksum is cached, which makes this much faster than hashing the copy.
	got, err := filesum.Of(original)
	if err != nil {
		return err
	}
	if got != sum {
		return errChanged
	}
	return checkExecutable(target)
}

func (s *Store) copy(target string, original *os.File) error {
	if err := os.MkdirAll(filepath.Dir(target), 0o700); err != nil {
		return err
	}
	if err := s.checkSpace(original); err != nil {
		return err
	}
	out, err := os.OpenFile(target, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o700)
	if err != nil {
		return err
	}
	err = checkExecutable(target) // before writing a copy that could not run
	if err == nil {
		_, err = io.Copy(out, original)
	}
	if err == nil {
		err = out.Sync() // otherwise the kernel writes all copies later, which can stall the ledger
	}
	return errors.Join(err, out.Close())
}

// hasContent reports whether the file at path exists and equals original.
func hasContent(path string, original *os.File) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	const chunk = 256 << 10
	got := make([]byte, chunk)
	want := make([]byte, chunk)
	for offset := int64(0); ; offset += chunk {
		gotSize, gotErr := f.ReadAt(got, offset)
		wantSize, wantErr := original.ReadAt(want, offset)
		if !bytes.Equal(got[:gotSize], want[:wantSize]) {
			return false
		}
		if gotErr != nil || wantErr != nil {
			return errors.Is(gotErr, io.EOF) && errors.Is(wantErr, io.EOF)
		}
	}
}

func (s *Store) checkSpace(original *os.File) error {
	info, err := original.Stat()
	if err != nil {
		return err
	}
	free, _, known := s.space(s.dir)
	if known && free < reserve+uint64(info.Size()) {
		return fmt.Errorf("the copy would leave less than %d GiB of free disk space", reserve>>30)
	}
	return nil
}

// holdLocked opens the file and returns a path that refers to the open file, or "".
func (s *Store) holdLocked(path, sum string) string {
	if s.held[sum] == nil {
		f, err := openToHold(path)
		if err != nil {
			return ""
		}
		s.held[sum] = f
	}
	return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), s.held[sum].Fd())
}

// RemoveExcept deletes the copies of all programs except those with the given checksums.
func (s *Store) RemoveExcept(sums []string) {
	if s == nil {
		return
	}
	entries, _ := os.ReadDir(s.dir) // it does not exist at the first start
	for _, e := range entries {
		if slices.Contains(sums, e.Name()) {
			continue
		}
		if err := os.RemoveAll(filepath.Join(s.dir, e.Name())); err != nil {
			s.log.Warn("cannot remove the copy of an old program; retrying at the next start", "error", err)
		}
	}
}

// Close releases the files that are held open. The copies stay for the next start.
func (s *Store) Close() {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.held {
		f.Close()
	}
	clear(s.held)
}

// Program is an installed program and its copy.
type Program struct {
	// Installed is the path of the installed file.
	Installed string
	// Copy is the path of the copy, or "" if there is none.
	Copy  string
	saved fs.FileInfo
}

// Changed reports whether the installed file was modified, replaced or removed since Save. It does
// not read the file.
func (p Program) Changed() bool {
	now, err := os.Stat(p.Installed)
	if err != nil || p.saved == nil {
		return true
	}
	sameContent := now.Size() == p.saved.Size() && now.ModTime().Equal(p.saved.ModTime())
	return !sameContent || now.Mode() != p.saved.Mode()
}

// Path returns the file to run: the installed one, unless it has changed and there is a copy.
func (p Program) Path() string {
	if p.Copy != "" && p.Changed() {
		return p.Copy
	}
	return p.Installed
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
