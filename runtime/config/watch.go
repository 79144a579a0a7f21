package config

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

const (
	// watchInterval is the polling interval.
	watchInterval = time.Second
	// watchDebounce is how long a changed file must be stable before it is read, to avoid
	// reading a partial write.
	watchDebounce = 250 * time.Millisecond
)

// WatchDeployment calls changed with the file's content, first immediately and then after each change.
// That includes a file that a step lists and that has changed, appeared or disappeared. It returns
// nil when ctx ends, or an error if the first read fails.
//
// It polls the modification time and size every second, and reads the file once they have
// changed and then been stable for 250 ms. Unchanged content is not reported. Polling works on
// every file system, with editors that replace the file and with volumes that swap symlinks.
// While the file is missing or unreadable, changed is not called, and failed is called once per
// distinct error.
//
// Both callbacks run in the caller's goroutine.
func WatchDeployment(ctx context.Context, path string, changed func(data []byte), failed ...func(error)) error {
	return (&watch{path: path}).run(ctx, changed, failed)
}

// WatchDirectory is like [WatchDeployment] for an application's directory. changed gets the merged
// files, or the reason why they cannot be read or merged.
func WatchDirectory(ctx context.Context, dir string, changed func(*Merged, error)) error {
	w := &watch{path: dir, isDir: true}
	return w.run(ctx, func([]byte) { changed(w.merged, w.mergeErr) }, nil)
}

func (w *watch) run(ctx context.Context, changed func(data []byte), failed []func(error)) error {
	data, err := w.read()
	if err != nil {
		return err
	}
	changed(data)
	said := ""
	for {
		if !pause.For(ctx, watchInterval) {
			return nil
		}
		data, err := w.next(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case err == nil && data != nil:
			said = ""
			changed(data)
		case err == nil:
			said = ""
		case err.Error() != said:
			said = err.Error()
			for _, f := range failed {
				f(err)
			}
		}
	}
}

// watch is the state of a watched file.
type watch struct {
	path  string
	isDir bool
	// merged and mergeErr are the result of the latest read of a directory.
	merged   *Merged
	mergeErr error
	// listed has the paths of the directory's files and the steps' files.
	listed []string
	// seen describes the file and then each listed file, with nil for a missing one.
	seen []fs.FileInfo
	sum  [sha256.Size]byte
}

// next returns the new content, nil if there is none.
func (w *watch) next(ctx context.Context) ([]byte, error) {
	info := w.stat()
	if info[0] == nil {
		w.seen = nil
		_, err := readFile(w.path)
		return nil, err
	}
	if slices.EqualFunc(w.seen, info, same) && !w.hasNewFile() {
		return nil, nil
	}
	for {
		if !pause.For(ctx, watchDebounce) {
			return nil, nil
		}
		settled := w.stat()
		if slices.EqualFunc(info, settled, same) {
			break
		}
		if settled[0] == nil {
			return nil, nil // removed again; the next poll reports it
		}
		info = settled
	}
	before := w.sum
	data, err := w.read()
	if err != nil || w.sum == before {
		return nil, err
	}
	return data, nil
}

// read reads the file and stores its time and size.
func (w *watch) read() ([]byte, error) {
	// Stat first, so that the next poll detects a change made during the read.
	w.seen, w.listed = []fs.FileInfo{statOrNil(w.path)}, nil
	if w.isDir {
		if w.merged, w.mergeErr = w.readDirectory(); w.mergeErr != nil {
			w.sum = sha256.Sum256([]byte(w.mergeErr.Error()))
		}
		return []byte{}, nil
	}
	data, err := readFile(w.path)
	if err != nil {
		w.seen = nil
		return nil, err
	}
	w.sum = sha256.Sum256(data)
	_, _ = ReadStepFiles(w.path, data, w.readListed(w.path)) // the caller's validation reports errors
	return data, nil
}

// readDirectory merges the directory's files and adds them to the watch.
func (w *watch) readDirectory() (*Merged, error) {
	files, err := DeploymentFiles(w.path)
	if err != nil {
		return nil, err
	}
	var parts []Part
	for _, path := range files {
		w.add(path)
		if IsUnrelatedFile(path) {
			continue
		}
		data, err := readFile(path)
		if err != nil {
			return nil, err
		}
		parts = append(parts, Part{Name: path, Data: data})
	}
	if len(parts) == 0 {
		return nil, fmt.Errorf("directory %s has no file with a deployment key", w.path)
	}
	m, err := Merge(parts, nil)
	if err != nil {
		return nil, err
	}
	w.sum = sha256.Sum256(m.Data)
	_, _ = ReadStepFiles(m.Name, m.Data, w.readListed(files[0])) // the caller's validation reports errors
	return m, nil
}

// readListed is like FilesBeside, and adds each file to the watch.
func (w *watch) readListed(deployment string) FileSource {
	return func(key, path string) ([]byte, error) {
		w.add(filepath.Join(filepath.Dir(deployment), path))
		data, err := FilesBeside(deployment)(key, path)
		w.sum = sha256.Sum256(fmt.Appendf(nil, "%x %v %s", w.sum, err, data))
		return data, err
	}
}

// hasNewFile detects a file that was added without a visible change of the directory's time.
func (w *watch) hasNewFile() bool {
	if !w.isDir {
		return false
	}
	files, _ := DeploymentFiles(w.path) // read reports the error
	return slices.ContainsFunc(files, func(path string) bool { return !slices.Contains(w.listed, path) })
}

func (w *watch) add(path string) {
	w.listed, w.seen = append(w.listed, path), append(w.seen, statOrNil(path))
}

func (w *watch) stat() []fs.FileInfo {
	all := []fs.FileInfo{statOrNil(w.path)}
	for _, path := range w.listed {
		all = append(all, statOrNil(path))
	}
	return all
}

func statOrNil(path string) fs.FileInfo {
	info, err := os.Stat(path)
	if err != nil {
		return nil
	}
	return info
}

func same(a, b fs.FileInfo) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return a.Size() == b.Size() && a.Mode() == b.Mode() && a.ModTime().Equal(b.ModTime()) && os.SameFile(a, b)
}
