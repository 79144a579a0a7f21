// Package gendir writes generated files to a directory that users also edit. A manifest records the
// checksum of each file, so that a later run can tell its own files from edited ones.
package gendir

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// ErrEdited means that writing would discard a user's changes.
var ErrEdited = errors.New("would overwrite your changes")

const maxFile = 256 << 20

// A Merge returns the new content of a file that the user has edited.
type Merge func(edited, generated []byte) ([]byte, error)

// PreserveEdits is the Merge that leaves an edited file as it is.
func PreserveEdits(edited, _ []byte) ([]byte, error) { return edited, nil }

// Set is the output of one generator. Paths are relative and use slashes.
type Set struct {
	Manifest string
	Files    map[string][]byte
	// Merges lists the files that users are expected to edit.
	Merges map[string]Merge
}

// plan is the changes to a directory.
type plan struct {
	write                        map[string][]byte
	remove, preserved, conflicts []string
}

// Write updates dir and returns the files whose edits it kept. It removes the files that are no longer
// generated. If both the user and the generator have changed a file, it changes nothing and returns
// ErrEdited, because the files depend on each other.
func (s Set) Write(dir string) (preserved []string, err error) {
	sums, err := s.checksums()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	p, err := s.plan(root, sums)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	if len(p.conflicts) > 0 {
		return nil, fmt.Errorf("%w to %s in %s", ErrEdited, strings.Join(p.conflicts, ", "), dir)
	}
	for _, name := range p.remove {
		if err := root.Remove(name); err != nil {
			return nil, err
		}
		removeEmptyParents(root, name)
	}
	for _, name := range slices.Sorted(maps.Keys(p.write)) {
		if err := replace(root, name, p.write[name]); err != nil {
			return nil, err
		}
	}
	manifest, err := json.MarshalIndent(sums, "", "  ")
	if err != nil {
		return nil, err
	}
	return p.preserved, replace(root, s.Manifest, append(manifest, '\n'))
}

func (s Set) checksums() (map[string]string, error) {
	sums, folded := map[string]string{}, map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(s.Files)) {
		if _, err := filepath.Localize(name); err != nil {
			return nil, fmt.Errorf("cannot write %q: it is not a valid path inside the directory", name)
		}
		if other := folded[strings.ToLower(name)]; other != "" {
			return nil, fmt.Errorf("cannot write both %q and %q: they are the same file on Windows and macOS", other, name)
		}
		sums[name], folded[strings.ToLower(name)] = checksum(s.Files[name]), name
	}
	return sums, nil
}

func checksum(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

func (s Set) plan(root *os.Root, sums map[string]string) (*plan, error) {
	var previous map[string]string
	data, err := read(root, s.Manifest)
	if err == nil {
		err = json.Unmarshal(data, &previous)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read %s: %w", s.Manifest, err)
	}
	p := &plan{write: maps.Clone(s.Files)}
	names := slices.Concat(slices.Sorted(maps.Keys(previous)), slices.Sorted(maps.Keys(sums)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		data, err := read(root, name)
		switch current := checksum(data); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return nil, err
		case current == sums[name]:
			delete(p.write, name)
		case current == previous[name] && sums[name] == "":
			p.remove = append(p.remove, name)
		case current == previous[name]:
		case previous[name] == sums[name]:
			delete(p.write, name)
			p.preserved = append(p.preserved, name)
		case s.Merges[name] != nil:
			if p.write[name], err = s.Merges[name](data, s.Files[name]); err != nil {
				return nil, fmt.Errorf("update %s: %w", name, err)
			}
			p.preserved = append(p.preserved, name)
		default:
			p.conflicts = append(p.conflicts, name)
		}
	}
	return p, nil
}

func read(root *os.Root, name string) ([]byte, error) {
	if info, err := root.Lstat(name); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() || info.Size() > maxFile {
		return nil, fmt.Errorf("%s is not a regular file of at most 256 MiB; move it away", name)
	}
	f, err := root.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxFile))
}

// replace never leaves a partial file, which the next run would take for an edit.
func replace(root *os.Root, name string, data []byte) error {
	temp, mode := path.Join(path.Dir(name), ".fairlead-partial"), fs.FileMode(0o666)
	if info, err := root.Stat(name); err == nil {
		mode = info.Mode().Perm()
	}
	if err := errors.Join(root.MkdirAll(path.Dir(name), 0o777), root.RemoveAll(temp)); err != nil {
		return err
	}
	if err := root.WriteFile(temp, data, mode); err != nil {
		return errors.Join(err, root.RemoveAll(temp))
	}
	return root.Rename(temp, name)
}

func removeEmptyParents(root *os.Root, name string) {
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		if info, err := root.Lstat(dir); err != nil || !info.IsDir() || root.Remove(dir) != nil {
			return
		}
	}
}
