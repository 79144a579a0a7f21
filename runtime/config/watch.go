package config

import (
	"context"
	"crypto/sha256"
	"io/fs"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
)

const (
	// watchInterval is the polling interval.
	watchInterval = time.Second
	// watchDebounce is how long a changed file must be stable before it is read, to avoid
	// reading a partial write.
	watchDebounce = 250 * time.Millisecond
)

// Watch calls changed with the file's content, first immediately and then after each change. It
// returns nil when ctx ends, or an error if the first read fails.
//
// Watch polls the modification time and size every second, and reads the file once they have
// changed and then been stable for 250 ms. Unchanged content is not reported. Polling works on
// every file system, with editors that replace the file and with volumes that swap symlinks.
// While the file is missing or unreadable, changed is not called, and failed is called once per
// distinct error.
//
// Both callbacks run in the caller's goroutine.
func Watch(ctx context.Context, path string, changed func(data []byte), failed ...func(error)) error {
	w := watch{path: path}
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
	path string
	seen fs.FileInfo
	sum  [sha256.Size]byte
}

// next returns the new content, nil if there is none.
func (w *watch) next(ctx context.Context) ([]byte, error) {
	info, err := os.Stat(w.path)
	if err != nil {
		w.seen = nil
		_, err = readFile(w.path)
		return nil, err
	}
	if same(w.seen, info) {
		return nil, nil
	}
	for {
		if !pause.For(ctx, watchDebounce) {
			return nil, nil
		}
		settled, err := os.Stat(w.path)
		if err == nil && same(info, settled) {
			break
		}
		if err != nil {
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
	info, err := os.Stat(w.path)
	data, readErr := readFile(w.path)
	if readErr != nil {
		w.seen = nil
		return nil, readErr
	}
	if err == nil {
		w.seen = info
	}
	w.sum = sha256.Sum256(data)
	return data, nil
}

func same(a, b fs.FileInfo) bool {
	return a != nil && b != nil && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime()) && os.SameFile(a, b)
}
