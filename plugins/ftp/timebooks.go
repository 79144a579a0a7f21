package main

import (
	"path"
	"sync"
	"time"
)

// mtimeCaches holds one mtimeCache per directory that a location reads. Its methods take full
// file paths.
type timeBooks struct {
	stableFor time.Duration // the location's stable_for

	mu    sync.Mutex
	books map[string]*timeBook
	read  map[string]bool // directories read since the last completed listing
}

// of returns the cache for a directory that is being listed.
func (t *timeBooks) of(dir string) *timeBook {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.books == nil {
		t.books, t.read = map[string]*timeBook{}, map[string]bool{}
	}
	if t.books[dir] == nil {
		t.books[dir] = newTimeBook(t.stableFor)
	}
	t.read[dir] = true
	return t.books[dir]
}

// listed evicts the directories that the completed listing did not visit.
func (t *timeBooks) listed() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for dir := range t.books {
		if !t.read[dir] {
			delete(t.books, dir)
		}
	}
	clear(t.read)
}

// in calls do with the cache for a file's directory, if there is one.
func (t *timeBooks) in(name string, do func(b *timeBook, base string)) {
	t.mu.Lock()
	book := t.books[path.Dir(name)]
	t.mu.Unlock()
	if book != nil {
		do(book, path.Base(name))
	}
}

// take records that the file is being read.
func (t *timeBooks) take(name string) {
	t.in(name, func(b *timeBook, base string) {
		if f, known := b.file(base); known {
			b.take(&f)
		}
	})
}

func (t *timeBooks) readWhole(name string) {
	t.in(name, func(b *timeBook, base string) { b.readWhole(&file{name: base}) })
}

func (t *timeBooks) untake(name string) { t.in(name, (*timeBook).untake) }
func (t *timeBooks) forget(name string) { t.in(name, (*timeBook).forget) }

// compare evicts a file whose current attributes show that it has changed.
func (t *timeBooks) compare(name string, now fact) {
	t.in(name, func(b *timeBook, base string) {
		f, known := b.file(base)
		if known && (f.size != now.size && now.size >= 0 || !f.modified.Equal(now.modified)) {
			b.forget(base)
		}
	})
}

// mtimeSuffices reports whether the modification time alone shows if the file is still the
// version that this process read, and returns that version's size.
func (t *timeBooks) timeTells(name string) (size int64, tells bool) {
	t.in(name, func(b *timeBook, base string) {
		b.mu.Lock()
		was := b.taken[base]
		b.mu.Unlock()
		size, tells = was.size, b.timeTells(&file{name: base, size: was.size, modified: was.exact})
	})
	return size, tells
}
