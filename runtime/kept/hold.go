package kept

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
)

// Hold keeps items readable for a backup, even if they are removed meanwhile. It covers every item that
// was in the store at any time between [Store.Hold] and the first call of Items. Not safe for concurrent use.
type Hold struct {
	store *Store
	items []HeldItem // guarded by store.mu while the hold collects
}

// HeldItem describes an item at the time that it entered a Hold.
type HeldItem struct {
	Record, Key, Message string
	// Owner is the key of the item that a response or a reply belongs to, and otherwise Key.
	Owner string
	// Known is set if the ledger had had a fate for the item.
	Known bool

	files *itemFiles
}

func (e *entry) held(i id) HeldItem {
	return HeldItem{Record: i.Record, Key: i.Key, Message: e.Message, Owner: ownerOf(i.Key), Known: e.Known, files: e.files}
}

// Hold starts a hold, without touching the disk. The caller must release it.
func (s *Store) Hold() *Hold {
	h := &Hold{store: s}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, e := range s.items {
		if e.files.retain() {
			h.items = append(h.items, e.held(i))
		}
	}
	s.holds[h] = true
	return h
}

// Items ends the collection of items, and returns them.
func (h *Hold) Items() []HeldItem {
	h.store.mu.Lock()
	defer h.store.mu.Unlock()
	delete(h.store.holds, h)
	return h.items
}

// Release deletes the files that only this hold has kept.
func (h *Hold) Release() {
	for _, item := range h.Items() {
		item.files.release()
	}
	h.items = nil
}

// itemFiles is the directory of one version of an item.
type itemFiles struct {
	mu      sync.Mutex
	dir     string
	holds   int
	retired bool // the store no longer needs the files
}

// retain returns false if the item is being removed.
func (f *itemFiles) retain() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.retired {
		f.holds++
	}
	return !f.retired
}

func (f *itemFiles) release() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.holds--
	if f.holds == 0 && f.retired {
		_ = os.RemoveAll(f.dir) // Open deletes what is left
	}
}

// retire precedes the removal of the files. If a hold needs them, it moves them out of the way.
func (f *itemFiles) retire() (moved bool, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.holds > 0 {
		aside := filepath.Join(filepath.Dir(f.dir), rand.Text()+tempSuffix)
		if err := os.Rename(f.dir, aside); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return false, err
		}
		f.dir = aside
	}
	f.retired = true
	return f.holds > 0, nil
}

// heldFile reads one of an item's files. It opens the file for each read, because Windows cannot move
// a directory that has an open file.
type heldFile struct {
	files  *itemFiles
	name   string
	offset int64
}

func (r *heldFile) Read(p []byte) (int, error) {
	r.files.mu.Lock()
	defer r.files.mu.Unlock()
	f, err := os.Open(filepath.Join(r.files.dir, r.name))
	if err != nil {
		return 0, err
	}
	defer f.Close()
	n, err := f.ReadAt(p, r.offset)
	r.offset += int64(n)
	return n, err
}
