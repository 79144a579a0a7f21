package main

import (
	"path"
	"sync"
	"time"
)

// mtimeCaches holds one mtimeCache per directory that a location reads. Its methods take full
// file paths.
type mtimeCaches struct {
	stableFor time.Duration // see mtimeCache

	mu     sync.Mutex
	caches map[string]*mtimeCache
	read   map[string]bool // directories read since the last completed listing
}

// of returns the cache for a directory that is being listed.
func (t *mtimeCaches) of(dir string) *mtimeCache {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.caches == nil {
		t.caches, t.read = map[string]*mtimeCache{}, map[string]bool{}
	}
	if t.caches[dir] == nil {
		t.caches[dir] = newMtimeCache(t.stableFor)
	}
	t.read[dir] = true
	return t.caches[dir]
}

// listed evicts the directories that the completed listing did not visit.
func (t *mtimeCaches) listed() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for dir := range t.caches {
		if !t.read[dir] {
			delete(t.caches, dir)
		}
	}
	clear(t.read)
}

// in calls do with the cache for a file's directory, if there is one.
func (t *mtimeCaches) in(name string, do func(b *mtimeCache, base string)) {
	t.mu.Lock()
	book := t.caches[path.Dir(name)]
	t.mu.Unlock()
	if book != nil {
		do(book, path.Base(name))
	}
}

// take records that the file is being read.
func (t *mtimeCaches) take(name string) {
	t.in(name, func(b *mtimeCache, base string) {
		if f, known := b.file(base); known {
			b.take(&f)
		}
	})
}

func (t *mtimeCaches) readWhole(name string) {
	t.in(name, func(b *mtimeCache, base string) { b.readWhole(&file{name: base}) })
}

func (t *mtimeCaches) untake(name string) { t.in(name, (*mtimeCache).untake) }
func (t *mtimeCaches) forget(name string) { t.in(name, (*mtimeCache).forget) }

// compare evicts a file whose current attributes show that it has changed.
func (t *mtimeCaches) compare(name string, now fileStat) {
	t.in(name, func(b *mtimeCache, base string) {
		f, known := b.file(base)
		if known && (f.size != now.size && now.size >= 0 || !f.modified.Equal(now.modified)) {
			b.forget(base)
		}
	})
}

// mtimeSuffices reports whether the modification time alone shows if the file is still the
// version that this process read, and returns that version's size.
func (t *mtimeCaches) mtimeSuffices(name string) (size int64, tells bool) {
	t.in(name, func(b *mtimeCache, base string) {
		b.mu.Lock()
		was := b.taken[base]
		b.mu.Unlock()
		size, tells = was.size, b.mtimeSuffices(&file{name: base, size: was.size, modified: was.exact})
	})
	return size, tells
}
