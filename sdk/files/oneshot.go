package files

import (
	"errors"
	"io/fs"
	"path"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Some servers hand out each file only once: in such a mailbox, a file disappears after it is
// downloaded. A file that its writer renames during the download also disappears, but it
// reappears under the new name and would be delivered twice.

// firstSeen records when each name in a directory was first listed.
type firstSeen struct {
	mu    sync.Mutex
	byDir map[string]map[string]time.Time
}

func (f *firstSeen) list(dir string, entries []fs.FileInfo, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	before, names := f.byDir[dir], make(map[string]time.Time, len(entries))
	for _, e := range entries {
		names[e.Name()] = now
		if at, ok := before[e.Name()]; ok {
			names[e.Name()] = at
		}
	}
	if f.byDir == nil {
		f.byDir = map[string]map[string]time.Time{}
	}
	f.byDir[dir] = names
}

// before reports whether the name was first listed before t.
func (f *firstSeen) before(dir, name string, t time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	at, ok := f.byDir[dir][name]
	return ok && at.Before(t)
}

// givenOnce classifies a file that disappeared after it was read completely. It counts as a
// one-time download unless a matching file has appeared since it was opened.
func (r *fileReader) givenOnce(gone error) error {
	s, l := r.source, r.listed
	if size := s.sizeOf(l, s.versioned(l)); size >= 0 && size != r.n {
		return gone
	}
	dir := path.Dir(l.at)
	entries, err := s.server.List(r.ctx, s.join(dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	entries, err = statListed(r.ctx, s.server, s.join(dir), entries)
	partial := errors.Is(err, sdk.ErrTruncated) && entries != nil
	if err != nil && !partial {
		return err
	}
	for _, e := range entries {
		if e == nil {
			continue
		}
		renamed := l.is(e) && !s.seen.before(dir, e.Name(), r.opened)
		if e.Name() == path.Base(r.path) || renamed {
			return gone
		}
	}
	return sdk.ErrGivenOnce
}
