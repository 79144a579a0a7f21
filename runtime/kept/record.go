package kept

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"google.golang.org/protobuf/proto"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// record tracks the items of one ledger record on the queue servers. Its list of items is
// complete, because no other node can store any.
type record struct {
	cfg  *SharedConfig
	name string
	// opening is locked by open, and read-locked by all other operations.
	opening sync.RWMutex
	// publishLock serializes header writes. The queue servers reject a header while they are
	// checking another one against the same owner message.
	publishLock chan struct{}
	// Items of at least refusedSize are not uploaded before refusedUntil. Only maintain uses these.
	refusedSize  int64
	refusedUntil time.Time
	loadFailed   bool // in the latest call of open

	mu    sync.Mutex
	why   string // why the record is not open, or "" if it is
	owner uint64 // sequence of this owner's message, or 0 if the queue servers were too full to store it
	items map[string]*sharedItem
	// indeterminate holds the items that the queue servers may have stored without acknowledging
	// them. Unless they are removed, the next owner would send them again as new items.
	indeterminate map[string]bool
}

// sharedItem is an item on the queue servers.
type sharedItem struct {
	Item
	sequence uint64
	pieces   string // empty if the content is in the header
	size     int64
	// fetched is the local directory that the pieces were downloaded to, or "" if they have not
	// been needed yet.
	fetched string
}

func (r *record) problem() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.why
}

func (r *record) hasLoaded() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.items != nil
}

func (r *record) setProblem(why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.why = why
}

func (r *record) find(key string) *sharedItem {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.items[key]
}

// mayHave reports whether the queue servers have, or may have, an item.
func (r *record) mayHave(key string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.indeterminate[key] || r.items[key] != nil
}

func (r *record) list() (items []Item) {
	r.mu.Lock()
	defer r.mu.Unlock()
	items = make([]Item, 0, len(r.items))
	for _, h := range r.items {
		items = append(items, h.Item)
	}
	return items
}

// open fences earlier owners and then loads all items.
func (r *record) open(ctx context.Context) error {
	s, err := r.cfg.Servers.current()
	if err != nil {
		return err
	}
	r.opening.Lock()
	defer r.opening.Unlock()
	owner, err := r.claim(ctx, s)
	if err != nil {
		return err
	}
	if r.problem() != "" && !r.loadFailed { // the claim has disproved any other problem
		r.setProblem(StillLoading)
	}
	found, err := r.stored(ctx, s, owner)
	if err == nil {
		err = r.purgeAbandoned(ctx, s, found)
	}
	r.loadFailed = err != nil
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for key, h := range r.items {
		if now := found[key]; now != nil && now.sequence == h.sequence {
			found[key] = h // its content may have been fetched
		}
	}
	r.why, r.owner, r.items, r.indeterminate = "", owner, found, map[string]bool{}
	return nil
}

// claim writes this owner's message with a compare-and-set. The lease is checked between reading
// the previous message's sequence and writing, so if another node has become the owner since,
// the queue servers reject the write.
//
// Full servers accept no messages, but their items must still be delivered. In that case claim
// deletes the previous owner's message, which also fences that owner, and returns 0.
func (r *record) claim(ctx context.Context, s *session) (owner uint64, err error) {
	var before uint64
	switch m, err := lastOf(ctx, s, ownerSubject(r.name)); {
	case err == nil:
		before = m.Sequence
	case !errors.Is(err, jetstream.ErrMsgNotFound):
		return 0, err
	}
	if !r.cfg.Owns() {
		return 0, errNotOwner
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	ack, err := s.js.Publish(ctx, ownerSubject(r.name), []byte(r.name), jetstream.WithExpectLastSequencePerSubject(before))
	refused, _ := errors.AsType[*jetstream.APIError](err)
	switch {
	case err == nil:
		return ack.Sequence, nil
	case refused == nil || !isFull(refused):
		return 0, err
	case before == 0:
		return 0, nil
	}
	return 0, s.stream.Purge(ctx, jetstream.WithPurgeSubject(ownerSubject(r.name)), jetstream.WithPurgeSequence(before+1))
}

// canClaim reports whether the record was opened on full queue servers that have space again.
func (r *record) canClaim(ctx context.Context) bool {
	r.mu.Lock()
	claimed := r.owner != 0
	r.mu.Unlock()
	s, err := r.cfg.Servers.current()
	if claimed || err != nil {
		return false
	}
	owner, err := r.claim(ctx, s)
	return err == nil && owner != 0
}

// subjectsBelow lists the subjects that start with prefix. It only accepts a response from a
// server that has reached the given sequence.
func subjectsBelow(ctx context.Context, s *session, prefix string, sequence uint64) (all []string, err error) {
	err = retry(ctx, func(ctx context.Context) error {
		info, err := s.stream.Info(ctx, jetstream.WithSubjectFilter(prefix+".>"))
		if err != nil {
			return err
		}
		if info.State.LastSeq < sequence {
			return errors.New("the queue server leader is behind")
		}
		all = slices.Sorted(maps.Keys(info.State.Subjects))
		return nil
	})
	return all, err
}

// purgeAbandoned deletes the pieces of content whose header was never stored.
func (r *record) purgeAbandoned(ctx context.Context, s *session, found map[string]*sharedItem) error {
	needed := map[string]bool{}
	for _, h := range found {
		needed[h.pieces] = true
	}
	subjects, err := subjectsBelow(ctx, s, pieceSubjects(r.name), 0)
	if err != nil {
		return err
	}
	for _, subject := range subjects {
		name, _, _ := strings.Cut(strings.TrimPrefix(subject, pieceSubjects(r.name)+"."), ".")
		if needed[name] {
			continue
		}
		needed[name] = true // once
		if err := purge(ctx, s, piecesOf(r.name, name)); err != nil {
			return err
		}
	}
	return nil
}

func purge(ctx context.Context, s *session, p pieces) error {
	return retry(ctx, func(ctx context.Context) error { return s.stream.Purge(ctx, jetstream.WithPurgeSubject(p.all())) })
}

// begin returns the connection and this owner's sequence. On success, the caller must
// read-unlock r.opening.
func (r *record) begin() (*session, uint64, error) {
	s, err := r.cfg.Servers.current()
	if err != nil {
		return nil, 0, err
	}
	if !r.opening.TryRLock() {
		return nil, 0, fmt.Errorf("%w: still loading the stored items", ErrUnavailable)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.why != "" {
		r.opening.RUnlock()
		return nil, 0, fmt.Errorf("%w: %s", ErrUnavailable, r.why)
	}
	return s, r.owner, nil
}

// store stores an item. The caller sets Known and Direct in h.
func (r *record) store(ctx context.Context, c Copy, h header) error {
	s, owner, err := r.begin()
	if err != nil {
		return err
	}
	defer r.opening.RUnlock()
	if owner == 0 {
		return fmt.Errorf("%w: %s", ErrFull, fullRemedy)
	}
	if err := r.cfg.Servers.checkSize(c.size()); err != nil {
		return err
	}
	h.At = time.Now()
	var content *adapterpb.Content
	if c.size() <= maxSingleMessage {
		content, h.Parts, err = inMemory(c.Content)
	} else {
		h.Pieces = rand.Text()
		content = withoutData(c.Content)
		h.Parts, err = piecesOf(r.name, h.Pieces).upload(ctx, s, c.Content)
	}
	if err != nil {
		return r.abandon(ctx, s, h.Pieces, err)
	}
	text, err := encodeHeader(h, c, content)
	if err != nil {
		return r.abandon(ctx, s, h.Pieces, err)
	}
	sequence, err := r.publish(ctx, s, itemSubject(r.name, c.Item.GetKey()), text, owner)
	if errors.Is(err, ErrUnavailable) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.indeterminate[c.Item.GetKey()] = true
		r.why = "the queue servers did not confirm whether an item was stored"
		return err
	}
	if err != nil {
		return r.abandon(ctx, s, h.Pieces, err)
	}
	r.mu.Lock()
	before := r.items[c.Item.GetKey()]
	r.items[c.Item.GetKey()] = &sharedItem{Item: Item{c.Message, c.Item, h.At, h.Known, h.Direct}, sequence: sequence, pieces: h.Pieces, size: h.size()}
	r.mu.Unlock()
	if before != nil {
		r.discard(before)
		return r.abandon(ctx, s, before.pieces, nil)
	}
	return nil
}

// abandon deletes pieces that no header refers to, and returns err. If the deletion fails, the
// next owner retries it.
func (r *record) abandon(ctx context.Context, s *session, name string, err error) error {
	if name == "" {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if purgeErr := purge(ctx, s, piecesOf(r.name, name)); purgeErr != nil {
		r.cfg.Log.Debug("cannot delete orphaned content from the queue servers; the next owner will retry", "error", purgeErr)
	}
	return err
}

// publish stores an item's header. The queue servers refuse the header if another owner has
// written its message since.
func (r *record) publish(ctx context.Context, s *session, subject string, text []byte, owner uint64) (sequence uint64, err error) {
	select {
	case r.publishLock <- struct{}{}:
		defer func() { <-r.publishLock }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	attempts := 0
	err = retry(ctx, func(ctx context.Context) error {
		attempts++
		ack, err := s.js.Publish(ctx, subject, text, jetstream.WithExpectLastSequenceForSubject(owner, ownerSubject(r.name)))
		if err == nil {
			sequence = ack.Sequence
		}
		return err
	})
	if errors.Is(err, errRefused) {
		r.setProblem("another node has taken over")
	}
	if err != nil && attempts > 1 && !errors.Is(err, ErrUnavailable) { // an earlier attempt may have stored it
		return 0, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return sequence, err
}

// read returns an item's message ID and content, or nil if the item is not there.
func (r *record) read(ctx context.Context, key string) (message string, c *adapterpb.Content, err error) {
	item := r.find(key)
	if item == nil {
		return "", nil, nil
	}
	s, _, err := r.begin()
	if err != nil {
		return "", nil, err
	}
	defer r.opening.RUnlock()
	subject := itemSubject(r.name, key)
	m, err := lastOf(ctx, s, subject)
	if err != nil {
		return "", nil, fmt.Errorf("kept content on the queue servers: %w", err)
	}
	h, err := decodeHeader(subject, m.Data)
	if err != nil {
		return "", nil, fmt.Errorf("kept content on the queue servers: %w", err)
	}
	c = &adapterpb.Content{}
	if err := proto.Unmarshal(h.Content, c); err != nil {
		return "", nil, fmt.Errorf("kept content: %s: %w", subject, err)
	}
	if h.Pieces != "" {
		err = r.fetch(ctx, s, item, h, c)
	}
	return h.Message, c, err
}

// fetch sets c's parts to files on this node's disk, which stay until the item is removed.
func (r *record) fetch(ctx context.Context, s *session, item *sharedItem, h *header, c *adapterpb.Content) error {
	if dir := r.fetchedTo(item, ""); dir != "" {
		return readParts(dir, h, c)
	}
	disk := r.cfg.Disk
	if err := disk.reserve(h.size()); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(disk.dir, "*"+tempSuffix) // if left over, it is deleted at the next start
	if err == nil {
		err = piecesOf(r.name, h.Pieces).download(ctx, s, h, c, dir)
	}
	first := dir
	if err == nil {
		first = r.fetchedTo(item, dir)
	}
	if err == nil && first == dir {
		return nil
	}
	disk.release(h.size())
	if dir != "" {
		err = errors.Join(err, os.RemoveAll(dir))
	}
	if err != nil {
		return fmt.Errorf("kept content on the queue servers: %w", err)
	}
	return readParts(first, h, c) // another reader was quicker
}

// fetchedTo returns the directory that holds an item's files, setting it to dir if there is none
// yet.
func (r *record) fetchedTo(item *sharedItem, dir string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	item.fetched = cmp.Or(item.fetched, dir)
	return item.fetched
}

// readParts sets c's parts to the files in a directory.
func readParts(dir string, h *header, c *adapterpb.Content) error {
	for n, p := range c.GetParts() {
		if p.GetContent() != nil { // it is in the header
			continue
		}
		if err := readPart(partFile(dir, n), h.Parts[n], p); err != nil {
			return err
		}
	}
	return nil
}

// discard deletes the files that fetch downloaded.
func (r *record) discard(h *sharedItem) {
	r.mu.Lock()
	dir := h.fetched
	h.fetched = ""
	r.mu.Unlock()
	if dir == "" {
		return
	}
	r.cfg.Disk.release(h.size)
	if err := os.RemoveAll(dir); err != nil {
		r.cfg.Log.Warn("cannot delete content that is no longer needed", "error", err)
	}
}

// remove deletes an item.
func (r *record) remove(ctx context.Context, key string) error {
	if !r.mayHave(key) {
		return nil
	}
	s, _, err := r.begin()
	if err != nil {
		return err
	}
	defer r.opening.RUnlock()
	item := r.find(key)
	if item == nil {
		return nil
	}
	err = retry(ctx, func(ctx context.Context) error {
		return s.stream.Purge(ctx, jetstream.WithPurgeSubject(itemSubject(r.name, key)), jetstream.WithPurgeSequence(item.sequence+1))
	})
	if err != nil {
		return fmt.Errorf("kept content on the queue servers: %w", err)
	}
	r.mu.Lock()
	delete(r.items, key)
	r.mu.Unlock()
	r.discard(item)
	return r.abandon(ctx, s, item.pieces, nil)
}
