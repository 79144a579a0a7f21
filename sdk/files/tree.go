package files

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
)

// directoriesMax limits the number of directories in one listing, so that a cyclic tree causes
// an error instead of an endless listing.
const directoriesMax = 10_000

// Name is the result of [Filter.Sift] for one file.
//
// Deprecated: For Fairlead's own use.
type Name struct {
	// Path is the file's original path in the location's directory.
	Path string
	// At is the file's present path, which differs from Path if the file is claimed.
	At string
	// Rejected is the reason why the file is not picked up, or "".
	Rejected string
	// Code identifies that reason.
	Code string
}

// Sift filters the regular files of one directory by name, and returns the results in the same
// order. dir is relative to the location's directory, or "" for that directory itself. The
// caller can skip requesting the size and time of rejected files. claims may be nil for a
// location that has never claimed files.
func (f *Filter) Sift(dir string, names []string, claims *Claims) []Name {
	var index doneIndex
	if f.done != nil {
		index = f.done.among(names)
		f.done.remember(dir, index)
	}
	readsHandovers := claims != nil && claims.readsHandovers
	sifted := make([]Name, len(names))
	prefix := ""
	if dir != "" {
		prefix = dir + "/"
	}
	for i, base := range names {
		original, why := claims.original(base)
		if why.code == "" {
			why = f.rejectsName(original)
		}
		// A claimed file had its done file when it was claimed.
		needsDone := f.done != nil && original == base
		if why.code == "" && needsDone {
			_, ok := index.by(base)
			if !ok && readsHandovers {
				ok = len(index.usedBy(base)) > 0 // the source checks the file's version
			}
			if !ok {
				why = f.done.missing(base)
			}
		}
		sifted[i] = Name{Path: prefix + original, At: prefix + base, Rejected: why.text, Code: why.code}
		f.reject(sifted[i].Path, why)
	}
	return sifted
}

// Recursive reports whether subdirectories are read.
func (f *Filter) Recursive() bool { return f.selection.MaxDepth > 0 }

// Walk reads a location's directory and its subdirectories, down to max_depth. read receives a
// path relative to the location's directory ("" for the root) and returns the names of its
// subdirectories. skip excludes directories in addition to hidden ones and those in
// exclude_directories.
//
// An error from read aborts the walk, because a partial listing would imply that the unread
// files no longer exist. read must handle [fs.ErrNotExist] for a subdirectory itself.
func (f *Filter) Walk(ctx context.Context, read func(ctx context.Context, dir string) ([]string, error), skip func(dir string) bool) error {
	type level struct {
		dir   string
		depth int
	}
	for open, seen := []level{{}}, 1; len(open) > 0; {
		at := open[0]
		open = open[1:]
		below, err := read(ctx, at.dir)
		if err != nil {
			return err
		}
		if at.depth == f.selection.MaxDepth {
			continue
		}
		for _, base := range below {
			dir := path.Join(at.dir, base)
			if f.rejectsDirectory(base) || skip(dir) {
				continue
			}
			if seen++; seen > directoriesMax {
				return fmt.Errorf("more than %d directories to read; lower max_depth or add some to exclude_directories", directoriesMax)
			}
			open = append(open, level{dir, at.depth + 1})
		}
	}
	return nil
}

func (f *Filter) rejectsDirectory(base string) bool {
	if strings.HasPrefix(base, ".") && !f.selection.IncludeHidden {
		return true
	}
	return slices.ContainsFunc(f.selection.ExcludeDirectories, func(pattern string) bool { return f.matches(pattern, base) })
}
