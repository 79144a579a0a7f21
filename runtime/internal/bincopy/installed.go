package bincopy

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/runtime/internal/filesum"
)

// A copy of an installed program is only a fallback. Callers run the installed file while it is
// unchanged, because a program may need the files beside it, and a machine's policy may allow
// programs only in certain directories.
//
// The methods in this file do nothing on a nil Store.

// reserve is the disk space that copies leave free for the ledger and for messages.
const reserve = 2 << 30

// offVariable turns copies off if its value is "off". It is for nodes whose programs never change,
// and for machines that start many short-lived nodes.
const offVariable = "FAIRLEAD_ADAPTER_COPIES"

var errChanged = errors.New("the file has changed since it was verified")

// Program is an installed program and its copy.
type Program struct {
	// Installed is the path of the installed file.
	Installed string
	// Copy is the path of the copy, or "" if there is none.
	Copy  string
	saved fs.FileInfo
	hold  *hold
}

// Changed reports whether the installed file was modified, replaced or removed since Hold or Save.
// It does not read the file.
func (p Program) Changed() bool { return Changed(p.Installed, p.saved) }

// Changed reports whether the file at path differs from an earlier state, which may be nil.
func Changed(path string, before fs.FileInfo) bool {
	now, err := os.Stat(path)
	if err != nil || before == nil {
		return true
	}
	sameContent := now.Size() == before.Size() && now.ModTime().Equal(before.ModTime())
	return !sameContent || now.Mode() != before.Mode()
}

// Path returns the file to run: the installed one, unless it has changed and there is a copy.
func (p Program) Path() string {
	if p.Copy != "" && p.Changed() {
		return p.Copy
	}
	return p.Installed
}

// hold stands in for the copy of an installed program.
type hold struct {
	name string
	file *os.File // nil if the system cannot run an open file
	// permanent means that no copy will follow.
	permanent bool
}

// Hold protects a program that is not saved yet, without reading it. On Linux it keeps the file open,
// which protects against everything except a write to the file itself. Pass the result to SaveHeld
// or Release.
func (s *Store) Hold(path string) Program {
	p := Program{Installed: path}
	if s == nil {
		return p
	}
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() { // opening a FIFO would block
		return p
	}
	p.saved = info
	p.hold = &hold{name: filepath.Base(path)}
	if p.hold.file, err = openToHold(path); err == nil {
		p.Copy = fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), p.hold.file.Fd())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holds[p.hold] = true
	return p
}

// Release ends a hold.
func (s *Store) Release(p Program) {
	if p.hold == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.holds, p.hold)
	p.hold.file.Close()
}

// mayBeCopyLocked reports whether a stored program has the name of one that is not saved yet. It is
// probably the copy from the previous start.
func (s *Store) mayBeCopyLocked(sum string) bool {
	for h := range s.holds {
		if h.permanent {
			continue
		}
		if _, err := os.Stat(s.Path(sum, h.name)); err == nil {
			return true
		}
	}
	return false
}

// Save copies the program at path, whose checksum must be sum. If that is not possible, it logs the
// reason and holds the file instead.
func (s *Store) Save(path, sum string) Program { return s.SaveHeld(s.Hold(path), sum) }

// SaveHeld is like Save for the version of a program that is held.
func (s *Store) SaveHeld(p Program, sum string) Program {
	if s == nil {
		return p
	}
	if s.off {
		return s.holdPermanently(p)
	}
	name := filepath.Base(p.Installed)
	err := s.copy(p.Path(), sum, name)
	if err == nil {
		s.Release(p)
		return Program{Installed: p.Installed, Copy: s.Path(sum, name), saved: p.saved}
	}
	s.log.Warn("cannot copy a program to the data directory; do not overwrite it while the node runs", "path", p.Installed, "error", err)
	if errors.Is(err, errChanged) {
		s.Release(p)
		return Program{Installed: p.Installed}
	}
	return s.holdPermanently(p)
}

func (s *Store) holdPermanently(p Program) Program {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.hold != nil {
		p.hold.permanent = true
	}
	return p
}

// copy ensures that the store has a usable copy of the file at path.
func (s *Store) copy(path, sum, name string) error {
	original, err := os.Open(path)
	if err != nil {
		return err
	}
	defer original.Close()
	info, err := original.Stat()
	if err != nil {
		return err
	}
	got, err := filesum.Of(original)
	if err != nil {
		return err
	}
	if got != sum {
		return errChanged
	}
	s.mu.Lock()
	s.copies[sum] = true // before the file exists, so that RemoveExcept spares it
	s.mu.Unlock()
	if s.Has(sum, name) {
		return checkExecutable(s.Path(sum, name))
	}
	if err := s.checkDisk(info.Size()); err != nil {
		return err
	}
	return s.Put(sum, name, info.Size(), original, false)
}

// checkDisk returns an error if a copy would take too much space, or could not run.
func (s *Store) checkDisk(size int64) error {
	dir, err := s.newIncomingDir()
	if err != nil {
		return err
	}
	probe := filepath.Join(dir, "probe")
	defer s.Discard(probe)
	if free, _, known := s.space(s.dir); known && free < reserve+uint64(size) {
		return fmt.Errorf("the copy would leave less than %d GiB of free disk space", reserve>>30)
	}
	if err := os.WriteFile(probe, nil, 0o700); err != nil {
		return err
	}
	return checkExecutable(probe)
}

// Close releases the files that are held open. The copies stay for the next start.
func (s *Store) Close() {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for h := range s.holds {
		h.file.Close()
	}
	clear(s.holds)
}
