package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk"
)

// Some servers report no sizes or wrong ones, such as a mainframe's record size or the size
// before the last write. A listed size is therefore only a hint, and a file ends where a read
// returns EOF.

// confirmMax limits how long a reader waits to see whether a file is still growing.
const confirmMax = time.Minute

// endOf finds the size of a file by probing single bytes, starting at hint. has reports whether
// a byte exists at an offset.
func endOf(has func(at int64) (bool, error), hint int64) (int64, error) {
	low, high := int64(0), int64(-1) // the size is in [low, high]; high is -1 if unknown
	if hint > 0 {
		there, err := has(hint - 1)
		if err != nil {
			return 0, err
		}
		if there {
			low = hint
		} else {
			high = hint - 1
		}
	}
	for step := int64(1); low != high; step *= 2 {
		at := low + step - 1
		if high >= 0 {
			at = low + (high-low)/2
		} else if at < low {
			return 0, Refused(errors.New("the server never reports the end of the file"))
		}
		there, err := has(at)
		switch {
		case err != nil:
			return 0, err
		case there:
			low = at + 1
		default:
			high = at
		}
	}
	return low, nil
}

// findEnd returns the true size of the named file.
func findEnd(ctx context.Context, server FileSystem, name string, hint int64) (int64, error) {
	return endOf(func(at int64) (bool, error) {
		file, err := openSized(ctx, server, name, at, at+1)
		if err != nil {
			return false, err
		}
		_, err = io.ReadFull(file, make([]byte, 1))
		if err == io.EOF { //nolint:errorlint // an io.EOF inside another error says that the connection broke
			return false, file.Close()
		}
		return err == nil, errors.Join(err, file.Close())
	}, hint)
}

// sizeOf returns a file's size. If the server reports a size other than want, sizeOf finds the
// true size by reading, provided that the user has read permission.
func (k *sink) sizeOf(ctx context.Context, name string, info fs.FileInfo, want int64) int64 {
	if info.Size() == want || k.SizeIs == sdk.Exact {
		return info.Size()
	}
	end, err := findEnd(ctx, k.server, name, max(want, info.Size()))
	if err != nil {
		return info.Size()
	}
	return end
}

// sizeCache holds the true sizes of files whose listed size is wrong, by file version.
type sizeCache struct {
	mu        sync.Mutex
	byVersion map[string]int64
}

func (e *sizeCache) of(version string) (end int64, known bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	end, known = e.byVersion[version]
	return end, known
}

func (e *sizeCache) any() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.byVersion) > 0
}

func (e *sizeCache) set(version string, end int64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.byVersion == nil {
		e.byVersion = map[string]int64{}
	}
	e.byVersion[version] = end
}

// keep evicts the files that are not in the listing.
func (e *sizeCache) keep(listed []listed, version func(listed) string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.byVersion) == 0 {
		return
	}
	kept := map[string]int64{}
	for _, l := range listed {
		if end, known := e.byVersion[version(l)]; known {
			kept[version(l)] = end
		}
	}
	e.byVersion = kept
}

// sizeOf returns a file's expected size, or -1 if it is unknown.
func (s *source) sizeOf(l listed, version string) int64 {
	if end, known := s.sizes.of(version); known {
		return end
	}
	maybeUnknown := l.size == 0 && s.SizeIs == sdk.Listed && !s.sized.Load()
	if s.IgnoreSizes || maybeUnknown {
		return -1
	}
	return l.size
}

// check returns an error unless a single version of the file was read completely.
func (r *fileReader) check() error {
	s, l := r.source, r.listed
	if l.tag != "" && r.n == l.size {
		return nil // the read was conditional
	}
	asListed := r.n == l.size || l.size < 0 || s.SizeIs == sdk.Estimated
	inOnePiece := asListed && r.resumedAt == 0
	checkedLater := s.Far && s.Taking.AfterDelivery != AfterKeep
	if inOnePiece && checkedLater {
		return nil // Settle checks the file
	}
	if m, ok := s.server.(Measurer); ok && !asListed {
		return m.Measure(r.ctx, s.path(l), l.size, r.n)
	}
	err := r.source.checkUnchanged(r.ctx, r.listed)
	if sdk.IsGone(err) && r.source.GivesOnce {
		return r.givenOnce(err)
	}
	endKnown := r.n == r.listed.size || r.source.SizeIs != sdk.Listed
	if err != nil || endKnown {
		return err // the SDK compares exact sizes
	}
	if r.n < r.listed.size && !r.source.IgnoreSizes {
		return errors.New("the file is shorter than listed: the transfer was interrupted or the server reports wrong sizes; if its sizes are always wrong, set ignore_sizes: true")
	}
	return r.confirmEnd()
}

// confirmEnd checks that a file is complete although its listed size differs: the file may still be
// growing, or the server may report the new size late.
func (r *fileReader) confirmEnd() error {
	s, version := r.source, r.source.versioned(r.listed)
	if end, known := s.sizes.of(version); known && end == r.n {
		return nil // an earlier attempt found the same size
	}
	if !pause.For(r.ctx, min(s.Taking.StableFor.D(), confirmMax)) {
		return context.Cause(r.ctx)
	}
	end, err := findEnd(r.ctx, s.server, s.path(r.listed), r.n)
	if err == nil && end != r.n {
		err = fmt.Errorf("the file now has %d bytes", end)
	}
	if err = cmp.Or(err, s.checkUnchanged(r.ctx, r.listed)); err == nil {
		s.sizes.set(version, r.n)
	}
	return err
}

// sameEnd verifies the true size of a file whose listed size is unreliable.
func (s *source) sameEnd(ctx context.Context, l listed) error {
	was, known := s.sizes.of(s.versioned(l))
	if !known {
		return nil
	}
	end, err := findEnd(ctx, s.server, s.path(l), was)
	if err == nil && end != was {
		s.claims.Forget(l.name, s.versioned(l))
		err = sdk.Gone(fmt.Errorf("file %q has changed from %d to %d bytes since it was read", Text(l.name), was, end))
	}
	return err
}

// measure finds the end of a file that was larger than the space reserved for it, so that the next
// attempt reserves enough.
func (r *fileReader) measure() {
	s := r.source
	_, measured := s.server.(Measurer)
	endKnown := measured || r.n <= r.listed.size || s.SizeIs != sdk.Listed
	if endKnown || r.ctx.Err() != nil {
		return
	}
	end, err := findEnd(r.ctx, s.server, s.path(r.listed), r.n)
	if err == nil && s.checkUnchanged(r.ctx, r.listed) == nil {
		s.sizes.set(s.versioned(r.listed), end)
	}
}
