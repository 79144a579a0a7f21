// Package kept stores the content of items that their source delivers only once, until every port
// has acknowledged the item or an operator discards it.
//
// [Store] stores content on the disk of the node that read it. [Shared] stores it on the queue
// servers of several nodes, so that the next owner can find it; see its comment for the
// guarantees.
//
// On disk, an item is a directory with its parts and a header, which is written last and
// describes them. The directory gets its final name after everything in it is synced, so a
// partly written item is never visible.
package kept

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/internal/responsekey"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	headFile = "head"
	// knownFile marks an item that has been recorded in the ledger.
	knownFile = "known"
	// tempSuffix is the suffix of a directory that is still being written.
	tempSuffix = ".new"
	// maxHeaderContent is the largest content in a header on disk. Open reads all headers.
	maxHeaderContent = 32 << 10
	// inlineMax is the largest size of a part that Find returns in memory.
	inlineMax = 256 << 10
)

// ReplyKeyPrefix, followed by a request's key, is the key of its reply. The ledger knows only the request.
const ReplyKeyPrefix = "reply:"

// ErrFull means that the item would exceed the store's budget.
var ErrFull = errors.New("no space left for kept content")

// ErrTooLarge means that an item does not fit because of its own size, rather than because of a backlog.
var ErrTooLarge = errors.New("the content is too large for the node's store")

// Item describes a stored item without its content.
type Item struct {
	Message string // the message's ID
	Item    *adapterpb.Item
	At      time.Time
	// Known is set if the ledger has had a fate for the item.
	Known bool
	// Direct is set if this copy went straight to the queue servers, and not through a node's disk.
	Direct bool
}

// Copy is an item's content, to be stored.
type Copy struct {
	Record, Message string
	Item            *adapterpb.Item
	Content         *adapterpb.Content
	// Only is set if this is the only copy, because the source no longer has the item.
	Only bool
	// MayInline lets a disk store small content in the header, as the queue servers do. That saves a synced
	// file for each part, but makes Open slower, which reads all headers.
	MayInline bool
}

func (c Copy) id() id { return id{c.Record, c.Item.GetKey()} }

func (c Copy) size() (n int64) {
	for _, p := range c.Content.GetParts() {
		n += p.GetSize()
	}
	return n
}

// Store stores the content of items in a directory. Safe for concurrent use, except for
// concurrent calls about the same item.
type Store struct {
	dir    string
	budget int64
	disk   *datadir.Budget

	mu    sync.Mutex
	used  int64
	items map[id]*entry
	holds map[*Hold]bool // those that still collect items
}

// id identifies an item by its record in the ledger and its key.
type id struct{ Record, Key string }

type entry struct {
	Item
	size  int64
	files *itemFiles
}

// Open creates the directory if necessary and indexes the stored items. budget is the maximum
// total size of all items, in bytes.
func Open(dir string, budget int64, log *slog.Logger) (*Store, error) {
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("kept content: %w", err)
	}
	found, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("kept content: %w", err)
	}
	s := &Store{dir: dir, budget: budget, items: map[id]*entry{}, holds: map[*Hold]bool{}}
	for _, e := range found {
		path := filepath.Join(dir, e.Name())
		if filepath.Ext(path) == tempSuffix {
			if err := os.RemoveAll(path); err != nil {
				return nil, fmt.Errorf("kept content: %w", err)
			}
			continue
		}
		h, err := readHeader(path)
		if errors.Is(err, os.ErrNotExist) {
			continue // not an item: lost+found, or an item that was partly removed
		}
		if err != nil {
			log.Error("kept content is damaged; the item stays in doubt until an operator inspects the file", "error", err)
			continue
		}
		item := &adapterpb.Item{}
		if err := proto.Unmarshal(h.Item, item); err != nil {
			return nil, fmt.Errorf("kept content: %s: %w", path, err)
		}
		_, unknown := os.Stat(filepath.Join(path, knownFile))
		s.add(id{h.Record, h.Key}, Item{Message: h.Message, Item: item, At: h.At, Known: unknown == nil}, h.size())
	}
	return s, nil
}

// UseBudget limits the store by the free disk space too. Call it before Put.
func (s *Store) UseBudget(b *datadir.Budget) { s.disk = b.For(s.dir) }

func (s *Store) add(i id, item Item, size int64) {
	e := &entry{Item: item, size: size, files: &itemFiles{dir: s.path(i)}}
	s.mu.Lock()
	defer s.mu.Unlock()
	if was := s.items[i]; was != nil {
		s.used -= was.size
	}
	s.items[i] = e
	s.used += e.size
	for h := range s.holds {
		e.files.retain()
		h.items = append(h.items, e.held(i))
	}
}

func (s *Store) entry(i id) *entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.items[i]
}

// path returns the item's directory.
func (s *Store) path(i id) string {
	sum := sha256.Sum256([]byte(i.Record + "\x00" + i.Key))
	return filepath.Join(s.dir, hex.EncodeToString(sum[:16]))
}

// Ready always returns "", because the disk accepts content unless it is full.
func (s *Store) Ready(string) string { return "" }

// CheckRoom returns an error if Put would fail now for the only copy of a small item, or if the disk
// has little more space than that.
func (s *Store) CheckRoom() error {
	if err := s.reserve(inlineMax); err != nil {
		return err
	}
	s.release(inlineMax)
	s.mu.Lock()
	used := s.used
	s.mu.Unlock()
	if s.disk.IsInReserve() || s.disk.Limit(datadir.Transit, used, used+inlineMax) < used+inlineMax {
		return fmt.Errorf("%w in %s; free up space or enlarge the disk", datadir.ErrNoSpace, s.dir)
	}
	trial, err := os.MkdirTemp(s.dir, "*"+tempSuffix) // the disk may be read-only or out of inodes
	if err != nil {
		return fmt.Errorf("cannot write to %s: %w", s.dir, errors.Unwrap(err))
	}
	return os.Remove(trial)
}

// IsShared always returns false, because only this node can read the content.
func (s *Store) IsShared(_, _ string) bool { return false }

// Put stores an item's content. When it returns nil, the content is synced to disk.
func (s *Store) Put(_ context.Context, c Copy) error {
	i, size := c.id(), c.size()
	if err := s.reserve(size); err != nil {
		return err
	}
	defer s.release(size) // add counts the stored item again
	path := s.path(i)
	at := time.Now()
	if err := s.writeWithinBudget(path+tempSuffix, c, at); err != nil {
		noSpace := errors.Is(err, syscall.ENOSPC) || errors.Is(err, datadir.ErrNoSpace)
		if noSpace && s.exceedsBacklog(size) {
			err = fmt.Errorf("%w: %w", ErrTooLarge, err)
		}
		return errors.Join(fmt.Errorf("kept content: %w: free up disk space in %s", err, s.dir), os.RemoveAll(path+tempSuffix))
	}
	return s.publish(i, Item{Message: c.Message, Item: c.Item, At: at}, size)
}

// publish gives an item's temporary directory its final name, in place of any earlier version.
func (s *Store) publish(i id, item Item, size int64) error {
	if earlier := s.entry(i); earlier != nil {
		if _, err := earlier.files.retire(); err != nil {
			return fmt.Errorf("kept content: %w", err)
		}
	}
	path := s.path(i)
	if err := errors.Join(os.RemoveAll(path), os.Rename(path+tempSuffix, path), durable.Directory(s.dir)); err != nil {
		return fmt.Errorf("kept content: %w", err)
	}
	s.add(i, item, size)
	return nil
}

// writeWithinBudget writes an item for which reserve has succeeded.
func (s *Store) writeWithinBudget(path string, c Copy, at time.Time) error {
	class := datadir.Backlog
	if c.Only {
		class = datadir.Transit // no source can take it back, so it is refused last
	}
	s.mu.Lock()
	others := s.used - c.size()
	s.mu.Unlock()
	claim, err := s.disk.Claim(class, others, c.size(), path)
	if err != nil {
		return datadir.ErrNoSpace // Put adds the directory and the remedy
	}
	defer claim.Release()
	return write(path, c, at)
}

// exceedsBacklog reports whether a reserved item is larger than all others together.
func (s *Store) exceedsBacklog(size int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return size > s.used-size
}

func (s *Store) reserve(size int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if size > s.budget {
		return fmt.Errorf("%w: %w, which holds %d bytes", ErrFull, ErrTooLarge, s.budget)
	}
	if s.used+size > s.budget {
		return fmt.Errorf("%w: %d of %d bytes are in use in %s: resume or discard suspended messages", ErrFull, s.used, s.budget, s.dir)
	}
	s.used += size
	return nil
}

func (s *Store) release(size int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used -= size
}

// Find returns an item's message ID and content, or nil if the item is not stored here.
// Large parts are returned as paths in the store, valid until Remove.
func (s *Store) Find(_ context.Context, record, key string) (message string, c *adapterpb.Content, err error) {
	i := id{record, key}
	if !s.Has(record, key) {
		return "", nil, nil
	}
	path := s.path(i)
	h, err := readHeader(path)
	if err != nil {
		return "", nil, fmt.Errorf("kept content: %w", err)
	}
	c = &adapterpb.Content{}
	if err := proto.Unmarshal(h.Content, c); err != nil {
		return "", nil, fmt.Errorf("kept content: %s: %w", path, err)
	}
	if err := readParts(path, h, c); err != nil {
		return "", nil, fmt.Errorf("kept content: %w", err)
	}
	return h.Message, c, nil
}

// Has reports whether the item is stored here.
func (s *Store) Has(record, key string) bool { return s.entry(id{record, key}) != nil }

// Items returns a record's items in the order in which they were stored.
func (s *Store) Items(record string) (items []Item) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, e := range s.items {
		if i.Record == record {
			items = append(items, e.Item)
		}
	}
	sortByAge(items)
	return items
}

func sortByAge(items []Item) {
	slices.SortFunc(items, func(a, b Item) int {
		if order := a.At.Compare(b.At); order != 0 { // cmp.Or would compare all IDs too
			return order
		}
		return cmp.Compare(a.Message, b.Message)
	})
}

// Confirm marks an item as known to the ledger. If the ledger no longer has a known item,
// the item is finished.
func (s *Store) Confirm(record, key string) error {
	i := id{record, key}
	s.mu.Lock()
	e := s.items[i]
	done := e == nil || e.Known // each of a message's ports confirms it
	s.mu.Unlock()
	if done {
		return nil
	}
	path := s.path(i)
	err := writeFile(filepath.Join(path, knownFile), func(*os.File) error { return nil })
	if err != nil && !errors.Is(err, os.ErrExist) {
		return fmt.Errorf("kept content: %w", err)
	}
	if err := durable.Directory(path); err != nil {
		return fmt.Errorf("kept content: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	e.Known = true
	return nil
}

// Remove deletes an item.
func (s *Store) Remove(_ context.Context, record, key string) error {
	i := id{record, key}
	e := s.entry(i)
	if e == nil {
		return nil
	}
	moved, err := e.files.retire()
	if err != nil {
		return fmt.Errorf("kept content: %w", err)
	}
	// Without its header, the directory no longer counts as an item, even if the rest cannot
	// be deleted.
	path := s.path(i)
	if err := os.Remove(filepath.Join(path, headFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("kept content: %w", err)
	}
	s.mu.Lock()
	if e := s.items[i]; e != nil {
		s.used -= e.size
		delete(s.items, i)
	}
	s.mu.Unlock()
	if moved {
		return durable.Directory(s.dir)
	}
	if err := errors.Join(durable.Directory(path), os.RemoveAll(path)); err != nil {
		return fmt.Errorf("kept content: %w", err)
	}
	return nil
}

// Unknown counts, by record, the items that are at least minAge old and unknown to the
// ledger. Only this node can report them.
func (s *Store) Unknown(minAge time.Duration) map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	records := map[string]int{}
	for i, e := range s.items {
		if !e.Known && time.Since(e.At) >= minAge {
			records[i.Record]++
		}
	}
	return records
}

// ConfirmDelivered checks a random sample of up to limit unknown items, and confirms the delivered ones.
// Such an item remains if this node crashed before recording its copy, and the next owner read the item
// from the source.
func (s *Store) ConfirmDelivered(minAge time.Duration, limit int, delivered func(message, key string) bool) error {
	asked := map[id]*entry{}
	s.mu.Lock()
	for i, e := range s.items {
		if len(asked) < limit && !e.Known && time.Since(e.At) >= minAge && ownerOf(i.Key) == i.Key {
			asked[i] = e
		}
	}
	s.mu.Unlock()
	var errs []error
	for i, e := range asked {
		// Another message may have been stored under the key during the lookup.
		if delivered(e.Message, i.Key) && s.entry(i) == e {
			errs = append(errs, s.Confirm(i.Record, i.Key))
		}
	}
	return errors.Join(errs...)
}

// Sweep removes the items that are at least minAge old and that the ledger once knew but no
// longer has: they were delivered or discarded while another node owned them.
func (s *Store) Sweep(minAge time.Duration, known func(record, key string) bool) error {
	var old []id
	s.mu.Lock()
	for i, e := range s.items {
		if e.Known && time.Since(e.At) >= minAge {
			old = append(old, i)
		}
	}
	s.mu.Unlock()
	var errs []error
	for _, i := range old {
		if !known(i.Record, ownerOf(i.Key)) && !known(i.Record, i.Key) {
			errs = append(errs, s.Remove(context.Background(), i.Record, i.Key))
		}
	}
	return errors.Join(errs...)
}

// ownerOf returns the key of the item that a response or a reply belongs to, and any other key as it is.
func ownerOf(key string) string {
	if owner, isResponse := responsekey.Item(key); isResponse {
		return owner
	}
	return strings.TrimPrefix(key, ReplyKeyPrefix)
}
