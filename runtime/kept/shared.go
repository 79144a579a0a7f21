package kept

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Shared stores the content of a node's locations on the queue servers, for one exchange. What it
// promises:
//
//   - When Put returns nil, a majority of the queue servers has the content on disk. If they do not
//     answer and the source does not have the item any more, the content is on this node's disk, and
//     goes to the queue servers when they answer again.
//   - Content leaves the queue servers only by Remove: after every port has acknowledged the item, or
//     an operator has discarded it.
//   - The next owner finds every item by its record and key before it takes anything from the source
//     (Ready).
//   - An earlier owner that does not know yet that it is one stores nothing any more: each owner
//     writes a message of its own, which the queue servers compare with every item that is stored.
//   - queue_server.max_bytes bounds all content, together with the queues.
//   - Large content is stored in pieces, before the item's header. Headers and parts have checksums.
type Shared struct {
	cfg     SharedConfig
	cancel  context.CancelFunc
	tasks   sync.WaitGroup
	records map[string]*record
}

// SharedConfig configures OpenShared.
type SharedConfig struct {
	Servers *Servers
	// Disk has items from before the queue servers were used, and items that the queue servers
	// did not accept.
	Disk *Store
	// Owns reports whether this node still owns the records.
	Owns    func() bool
	Records []string
	Log     *slog.Logger
}

// OpenShared returns a store that is ready as soon as the queue servers have answered. Close ends it.
func OpenShared(cfg SharedConfig) *Shared {
	cfg.Servers.start()
	ctx, cancel := context.WithCancel(context.Background())
	s := &Shared{cfg: cfg, cancel: cancel, records: map[string]*record{}}
	for _, name := range cfg.Records {
		if s.records[name] == nil {
			r := &record{cfg: &s.cfg, name: name, publishLock: make(chan struct{}, 1), why: "the items there are not known yet", indeterminate: map[string]bool{}}
			s.records[name] = r
			s.tasks.Go(func() { r.maintain(ctx) })
		}
	}
	return s
}

// Close ends the store. Content that Find has returned is valid until then.
func (s *Shared) Close() {
	s.cancel()
	s.tasks.Wait()
	for _, r := range s.records {
		for _, h := range r.items {
			r.discard(h)
		}
	}
}

// Ready returns why nothing may be taken from a record's source at the moment, or "".
func (s *Shared) Ready(record string) string {
	r := s.records[record]
	if r == nil {
		return ""
	}
	why := s.cfg.Servers.cfg.Problem()
	if why == "" {
		why = r.problem()
	}
	if why == "" {
		return ""
	}
	return "nothing is taken, because its content is to be kept on the queue servers (keep: cluster): " + why
}

// Put stores an item's content.
func (s *Shared) Put(ctx context.Context, c Copy) error {
	r := s.records[c.Record]
	if r == nil {
		return s.cfg.Disk.Put(ctx, c)
	}
	err := r.store(ctx, c, false)
	if err == nil || !c.Only {
		return err
	}
	s.cfg.Log.Warn("the only copy of an item goes to this node's disk, because the queue servers did not take it", "item", c.Item.GetKey(), "message", c.Message, "error", err)
	if diskErr := s.cfg.Disk.Put(ctx, c); diskErr != nil {
		return errors.Join(err, diskErr)
	}
	return nil
}

// Has reports whether the item is stored, on the queue servers or this node's disk.
func (s *Shared) Has(record, key string) bool {
	return s.IsShared(record, key) || s.cfg.Disk.Has(record, key)
}

// IsShared reports whether the item is on the queue servers. One that may be there counts, unless this
// node's disk has it for certain.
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
	// The disk first: see lift.
	if err := s.cfg.Disk.Remove(ctx, record, key); err != nil {
		return err
	}
	if r := s.records[record]; r != nil {
		return r.remove(ctx, key)
	}
	return nil
}

const (
	// openEvery is how often a record is tried to be opened, and liftEvery how often its items on
	// this node's disk are looked for.
	openEvery   = 250 * time.Millisecond
	uploadEvery = 5 * time.Second
)

// maintain opens the record, again if necessary, and stores its items from this node's disk on the
// queue servers.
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

// uploadLocal stores the items of this node's disk on the queue servers. Their files stay until Remove,
// because a delivery may be reading them.
func (r *record) uploadLocal(ctx context.Context) {
	disk := r.cfg.Disk
	for _, item := range disk.Items(r.name) {
		key := item.Item.GetKey()
		if r.find(key) != nil {
			continue
		}
		message, content, err := disk.Find(ctx, r.name, key)
		if err != nil || content == nil {
			continue // a delivery says what is wrong
		}
		c := Copy{Record: r.name, Message: message, Item: item.Item, Content: content, Only: true}
		if err := r.store(ctx, c, item.Known); err != nil {
			r.cfg.Log.Warn("the only copy of an item stays on this node's disk alone", "item", key, "message", message, "error", err)
			return
		}
		// From now on other nodes can finish the item: without a fate the files here mean nothing.
		if err := disk.Confirm(r.name, key); err != nil {
			r.cfg.Log.Warn("an item on this node's disk is not marked as stored on the queue servers", "item", key, "error", err)
		}
		if disk.Has(r.name, key) {
			continue
		}
		if err := r.remove(ctx, key); err != nil { // it was removed meanwhile
			r.cfg.Log.Warn("content that is no longer needed cannot be deleted", "item", key, "error", err)
		}
	}
}

var errNotOwner = fmt.Errorf("this node's lease has run out: %w", ErrUnavailable)
