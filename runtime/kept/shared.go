package kept

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/internal/responsekey"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Shared stores the content of one exchange's locations on the queue servers. It provides these
// guarantees:
//
//   - When Put returns nil, a majority of the queue servers has the content on disk. As an
//     exception, if they do not accept it and the source no longer has the item, the content is
//     stored on this node's disk and uploaded when they are available again.
//   - Content is deleted from the queue servers only by Remove, after every port has acknowledged
//     the item or an operator has discarded it.
//   - The next owner finds every item by its record and key before it picks up anything from the
//     source (see Ready).
//   - A former owner cannot store anything, even if it does not know yet that it was replaced.
//     Each owner writes an owner message, which the queue servers check on every item write.
//   - queue_server.max_bytes limits the combined size of the content and the queues.
//   - Large content is stored in pieces, before the item's header. Headers and parts have checksums.
type Shared struct {
	cfg     SharedConfig
	cancel  context.CancelFunc
	tasks   sync.WaitGroup
	opened  time.Time
	records map[string]*record
}

// SharedConfig configures OpenShared.
type SharedConfig struct {
	Servers *Servers
	// Disk holds items from before the queue servers were used, and items that the queue servers
	// did not accept.
	Disk *Store
	// Owns reports whether this node still owns the records.
	Owns    func() bool
	Records []string
	// OnlyResponses leaves everything on Disk there, except for the responses of ports.
	OnlyResponses bool
	Log           *slog.Logger
}

// OpenShared returns a store that becomes ready once the queue servers have responded. The
// caller must close it.
func OpenShared(cfg SharedConfig) *Shared {
	cfg.Servers.start()
	ctx, cancel := context.WithCancel(context.Background())
	s := &Shared{cfg: cfg, cancel: cancel, opened: time.Now(), records: map[string]*record{}}
	for _, name := range cfg.Records {
		if s.records[name] == nil {
			r := &record{cfg: &s.cfg, name: name, publishLock: make(chan struct{}, 1), why: StillLoading, indeterminate: map[string]bool{}}
			s.records[name] = r
			s.tasks.Go(func() { r.maintain(ctx) })
		}
	}
	return s
}

// Close closes the store, which invalidates the content that Find has returned.
func (s *Shared) Close() {
	s.cancel()
	s.tasks.Wait()
	for _, r := range s.records {
		for _, h := range r.items {
			r.discard(h)
		}
	}
}

// Ready returns these while a record's items are being loaded. Neither is a failure.
const (
	Loading      = "loading its stored messages"
	StillLoading = "still loading its stored messages; it receives again when that is done"
)

// normalLoad is how long a new store may take to connect and load. Failed attempts are normal during that time.
const normalLoad = 10 * time.Second

// Ready returns why items cannot currently be picked up from a record's source, or "" if they can.
func (s *Shared) Ready(record string) string {
	r := s.records[record]
	if r == nil {
		return ""
	}
	why := s.cfg.Servers.cfg.Problem()
	if why == "" {
		if !r.hasLoaded() && time.Since(s.opened) < normalLoad {
			return Loading
		}
		why = r.problem()
	}
	if why == "" || why == StillLoading {
		return why
	}
	return "not picking up items, because their content must be stored on the queue servers (keep: cluster): " + why
}

// Put stores an item's content.
func (s *Shared) Put(ctx context.Context, c Copy) error {
	r := s.records[c.Record]
	if r == nil {
		return s.cfg.Disk.Put(ctx, c)
	}
	err := r.store(ctx, c, header{Direct: true})
	if err == nil || !c.Only {
		return err
	}
	s.cfg.Log.Warn("the queue servers did not accept an item; storing its only copy on this node's disk", "item", c.Item.GetKey(), "message", c.Message, "error", err)
	if diskErr := s.cfg.Disk.Put(ctx, c); diskErr != nil {
		return errors.Join(err, diskErr)
	}
	return nil
}

// Has reports whether the item is stored, on the queue servers or this node's disk.
func (s *Shared) Has(record, key string) bool {
	return s.IsShared(record, key) || s.cfg.Disk.Has(record, key)
}

// IsShared reports whether the item is on the queue servers. An item whose write was
// indeterminate counts as shared, unless it is also on this node's disk.
func (s *Shared) IsShared(record, key string) bool {
	r := s.records[record]
	return r != nil && (r.find(key) != nil || r.mayHave(key) && !s.cfg.Disk.Has(record, key))
}

// Confirm marks an item as known to the ledger. On the queue servers that is not necessary: the ledger
// keeps an item's fate until Remove has succeeded.
func (s *Shared) Confirm(record, key string) error { return s.cfg.Disk.Confirm(record, key) }

// Items returns a record's items in the order in which they were stored.
func (s *Shared) Items(record string) (items []Item) {
	if r := s.records[record]; r != nil {
		items = r.list()
	}
	for _, item := range s.cfg.Disk.Items(record) {
		if !s.IsShared(record, item.Item.GetKey()) {
			items = append(items, item)
		}
	}
	sortByAge(items)
	return items
}

// Find returns an item's message ID and content, or nil if the item is not stored.
func (s *Shared) Find(ctx context.Context, record, key string) (message string, c *adapterpb.Content, err error) {
	if s.cfg.Disk.Has(record, key) {
		return s.cfg.Disk.Find(ctx, record, key)
	}
	if r := s.records[record]; r != nil {
		return r.read(ctx, key)
	}
	return "", nil, nil
}

// Remove deletes an item.
func (s *Shared) Remove(ctx context.Context, record, key string) error {
	// Remove it from the disk first; see uploadLocal.
	if err := s.cfg.Disk.Remove(ctx, record, key); err != nil {
		return err
	}
	if r := s.records[record]; r != nil {
		return r.remove(ctx, key)
	}
	return nil
}

const (
	// openEvery is the retry interval for opening a record. uploadEvery is how often this node's
	// disk is checked for items to upload.
	openEvery   = 250 * time.Millisecond
	uploadEvery = 5 * time.Second
	// refusedDelay replaces uploadEvery for a large item that did not fit, because each attempt fills
	// the queue servers.
	refusedDelay = 10 * time.Minute
)

// maintain opens the record, reopens it when necessary, and uploads its items from this node's
// disk to the queue servers.
func (r *record) maintain(ctx context.Context) {
	for uploaded := (time.Time{}); ; {
		if r.problem() != "" || r.canClaim(ctx) {
			uploaded = time.Time{}
			if err := r.open(ctx); err != nil {
				r.setProblem(err.Error())
			}
		}
		if r.problem() == "" && time.Since(uploaded) >= uploadEvery {
			r.uploadLocal(ctx)
			uploaded = time.Now()
		}
		if !pause.For(ctx, openEvery) {
			return
		}
	}
}

// uploadLocal copies the items on this node's disk to the queue servers. Their files remain
// until Remove, because a delivery may be reading them.
func (r *record) uploadLocal(ctx context.Context) {
	disk := r.cfg.Disk
	for _, item := range disk.Items(r.name) {
		key := item.Item.GetKey()
		if r.find(key) != nil || r.cfg.OnlyResponses && !responsekey.Is(key) {
			continue
		}
		message, content, err := disk.Find(ctx, r.name, key)
		if err != nil || content == nil {
			continue // the delivery will report the problem
		}
		c := Copy{Record: r.name, Message: message, Item: item.Item, Content: content, Only: true}
		if c.size() >= r.refusedSize && time.Now().Before(r.refusedUntil) {
			return // later items must not overtake it
		}
		if err := r.store(ctx, c, header{Known: item.Known}); err != nil {
			r.cfg.Log.Warn("cannot upload an item to the queue servers; its only copy is still on this node's disk", "item", key, "message", message, "error", err)
			if errors.Is(err, ErrFull) && c.size() > maxSingleMessage {
				r.refusedSize, r.refusedUntil = c.size(), time.Now().Add(refusedDelay)
			}
			return
		}
		// Other nodes can now finish the item, so the local files are obsolete once it has no fate.
		if err := disk.Confirm(r.name, key); err != nil {
			r.cfg.Log.Warn("cannot mark a local item as uploaded to the queue servers", "item", key, "error", err)
		}
		if disk.Has(r.name, key) {
			continue
		}
		if err := r.remove(ctx, key); err != nil { // it was removed during the upload
			r.cfg.Log.Warn("cannot delete content that is no longer needed", "item", key, "error", err)
		}
	}
}

var errNotOwner = fmt.Errorf("this node's lease has expired: %w", ErrUnavailable)
