package main

import (
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// settledAfter is how long after a file is first seen its MDTM reply becomes final. LIST
	// cannot show a change within the listed minute, and by then that minute has passed.
	settledAfter = 90 * time.Second
	// oldEnough is the age according to LIST at which the listed minute has passed in every time
	// zone.
	oldEnough = 26 * time.Hour
	// queueTrust is how long the cached time of a stable file is trusted while other files are
	// being read. Such a file is only waiting its turn, and is checked again when it is settled.
	queueTrust = 5 * time.Second
	// coldAfter exceeds the one-second resolution of MDTM.
	coldAfter = 2 * time.Second
)

// file is an entry in a listing. name is relative to the directory.
type file struct {
	name     string
	size     int64     // -1 if unknown
	modified time.Time // zero if unknown
	// precise means that modified is accurate to the second.
	precise bool
}

// mtimeCache caches the exact modification times of a directory's files, for servers whose
// listings show only the minute, or only the day for files older than six months. Keys need the
// exact time, which must be the same on every node and at every age of the file. MDTM returns it
// at the cost of one command per file, so each version (name, size and listed time) is requested
// once, and again only while the listing could hide a change.
//
// If the server supports neither MLSD nor MDTM, the listed time is used.
type mtimeCache struct {
	now func() time.Time
	// stableFor is how long a file must stay unchanged before it is picked up.
	stableFor time.Duration

	mu    sync.Mutex
	round int                   // counts listings
	known map[string]knownTime  // by name
	taken map[string]openedFile // files being read or settled, which are checked again anyway
	tail  []string              // last names of the previous listing; nil before the first
}

// openedFile holds the attributes of a file at the time it was opened.
type openedFile struct {
	size  int64
	exact time.Time
	// cold means that the file's time had been known for coldAfter when the reading began, so that
	// any later write changes the time, even in whole seconds.
	cold bool
	// whole means that the file was read to the end and had its listed size.
	whole bool
}

type knownTime struct {
	size   int64
	listed time.Time
	exact  time.Time
	// Local clock times: when the file was first seen with this size and listed time, when its
	// exact time was first reported, and when that was last requested.
	since, exactSince, asked time.Time
	round                    int // the last listing that included the file
}

func newMtimeCache(stableFor time.Duration) *mtimeCache {
	return &mtimeCache{now: time.Now, stableFor: stableFor, known: map[string]knownTime{}, taken: map[string]openedFile{}}
}

// mtimeReply is the server's reply about a file's time. modified is zero if the server does not know
// it.
type mtimeReply struct {
	modified time.Time
	exists   bool
}

// mtimeFetcher returns the modification times of files, in order. Each fetcher is called
// repeatedly from its own goroutine.
type mtimeFetcher func(files []file) ([]mtimeReply, error)

// askChunk is the maximum number of files per call to a fetcher.
const askChunk = 50

// complete replaces imprecise times with exact ones. It returns the files, and separately the
// names that the server has no information about. Each new file costs one command, and the
// fetchers share the work.
func (b *mtimeCache) complete(askers []mtimeFetcher, files []file) (kept []file, refused []string, err error) {
	now := b.now()
	var unknown []int
	for i, f := range files {
		if f.precise {
			continue
		}
		if exact, ok := b.lookup(f); ok {
			files[i].setExact(exact)
			continue
		}
		unknown = append(unknown, i)
	}
	missing, err := b.ask(askers, files, unknown, now)
	if err != nil {
		return nil, nil, err
	}
	for i, f := range files {
		if missing[i] {
			refused = append(refused, f.name)
		} else {
			kept = append(kept, f)
		}
	}
	b.prune()
	return kept, refused, nil
}

// ask requests the times of the files with the given indexes.
func (b *mtimeCache) ask(askers []mtimeFetcher, files []file, unknown []int, now time.Time) (missing map[int]bool, err error) {
	missing = map[int]bool{}
	var mu sync.Mutex // guards unknown and missing
	share := min(askChunk, (len(unknown)+len(askers)-1)/len(askers))
	draw := func() []int {
		mu.Lock()
		defer mu.Unlock()
		n := min(share, len(unknown))
		drawn := unknown[:n]
		unknown = unknown[n:]
		return drawn
	}
	var workers errgroup.Group
	for _, ask := range askers {
		// Give each fetcher its first share up front. Otherwise a fast one could finish the work
		// before the others start.
		first := draw()
		workers.Go(func() error {
			for chunk := first; len(chunk) > 0; chunk = draw() {
				gone, err := b.askOne(ask, files, chunk, now)
				if err != nil {
					return err
				}
				mu.Lock()
				for _, i := range gone {
					missing[i] = true
				}
				mu.Unlock()
			}
			return nil
		})
	}
	return missing, workers.Wait()
}

// askOne fetches the times of one chunk and returns the indexes of missing files.
func (b *mtimeCache) askOne(ask mtimeFetcher, files []file, chunk []int, now time.Time) (missing []int, err error) {
	asked := make([]file, len(chunk))
	for at, i := range chunk {
		asked[at] = files[i]
	}
	answers, err := ask(asked)
	if err != nil {
		return nil, err
	}
	for at, i := range chunk {
		if !answers[at].exists {
			missing = append(missing, i)
			continue
		}
		b.learn(files[i], answers[at].modified, now)
		files[i].setExact(answers[at].modified)
	}
	return missing, nil
}

func (f *file) setExact(t time.Time) {
	if !t.IsZero() {
		f.modified, f.precise = t, true
	}
}

// lookup returns the exact time if it cannot have changed since it was requested.
func (b *mtimeCache) lookup(f file) (time.Time, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	k, ok := b.known[f.name]
	if !ok || k.size != f.size || !k.listed.Equal(f.modified) {
		return time.Time{}, false
	}
	// The last reply is final if the listed minute had already passed when it arrived. A listing
	// without times can never show a change.
	over := !k.listed.IsZero() && (k.asked.Sub(k.since) >= settledAfter || k.asked.Sub(k.listed) >= oldEnough)
	if _, taken := b.taken[f.name]; !over && !taken && !b.waitsLocked(k) {
		return time.Time{}, false
	}
	k.round = b.round
	b.known[f.name] = k
	return k.exact, true
}

// waitsLocked reports whether a file is only waiting for other files to be read: at its last,
// recent reply, it had already been stable long enough to be picked up.
func (b *mtimeCache) waitsLocked(k knownTime) bool {
	return len(b.taken) > 0 && k.asked.Sub(k.exactSince) >= b.stableFor && b.now().Sub(k.asked) < queueTrust
}

// file returns the cached attributes of a file.
func (b *mtimeCache) file(name string) (f file, known bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	k, known := b.known[name]
	return file{name: name, size: k.size, modified: k.exact, precise: !k.exact.IsZero()}, known
}

func (b *mtimeCache) learn(f file, exact, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	since, exactSince := now, now
	if k, ok := b.known[f.name]; ok && k.size == f.size && k.listed.Equal(f.modified) {
		since = k.since
		if k.exact.Equal(exact) {
			exactSince = k.exactSince
		}
	}
	b.known[f.name] = knownTime{size: f.size, listed: f.modified, exact: exact, since: since, exactSince: exactSince, asked: now, round: b.round}
}

// prune evicts the files that were not in the last listing.
func (b *mtimeCache) prune() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for name, k := range b.known {
		if k.round != b.round {
			delete(b.known, name)
		}
	}
	for name := range b.taken {
		if _, listed := b.known[name]; !listed {
			delete(b.taken, name)
		}
	}
	b.round++
}

// take records that the file is being read. Its time is not requested again until untake or forget.
func (b *mtimeCache) take(f *file) {
	b.mu.Lock()
	defer b.mu.Unlock()
	k, ok := b.known[f.name]
	cold := ok && k.exact.Equal(f.modified) && b.now().Sub(k.exactSince) >= coldAfter
	b.taken[f.name] = openedFile{size: f.size, exact: f.modified, cold: cold}
}

// readWhole records that the opened file was read to its end.
func (b *mtimeCache) readWhole(f *file) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if t, ok := b.taken[f.name]; ok {
		t.whole = true
		b.taken[f.name] = t
	}
}

// mtimeSuffices reports whether the time alone shows if the file is still the version that was
// read.
func (b *mtimeCache) mtimeSuffices(f *file) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	t, ok := b.taken[f.name]
	return ok && t.whole && t.cold && t.size == f.size && t.exact.Equal(f.modified)
}

func (b *mtimeCache) untake(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.taken, name)
}

// forget makes the next listing request the time again, because the file has changed.
func (b *mtimeCache) forget(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.taken, name)
	delete(b.known, name)
}
