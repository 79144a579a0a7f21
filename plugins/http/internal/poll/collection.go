package poll

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// retainFor limits how long a collection lists a waiting record that the server has dropped.
const retainFor = 7 * 24 * time.Hour

var errPathChanged = errors.New("the path in url has changed; " + setPosition + "current if it lists the same records, as after a new API version, or with start to deliver all of them")

// scope is a collection's stored state.
type scope struct {
	// Path is a hash of the path in url. Prefix starts the item keys, and can outlast a change of Path.
	Path   string `json:"path"`
	Prefix string `json:"prefix"`
	// Now is a value of {{now}} that gives the URL of the latest poll.
	Now time.Time `json:"now,omitzero"`
	// Retained counts the waiting records that only this process has. Lost counts those that are gone.
	Retained int `json:"retained,omitempty"`
	Lost     int `json:"lost,omitempty"`

	baseline baseline // see storedValues
}

// collection reads every page at each poll, so the records may be in any order. A record that moves
// to an earlier page during one poll is found by the next.
type collection struct {
	store store
	p     *properties
	env   sdk.Env
	// cache has the responses of the latest poll, if that has succeeded.
	cache map[string]*response

	mu      sync.Mutex
	scope   scope
	buffer  *buffer
	entries []*entry // in the order of the listing
	byKey   map[string]*entry
	// initialOpened counts the initial entries that were opened.
	initialOpened int
	// reached is the latest time at which an opened entry was found.
	reached time.Time
}

// entry is a listed record.
type entry struct {
	record
	// found and seen are when the server first and last listed the record.
	found, seen time.Time
	// initial means that it was in this process's first listing, so an earlier owner may have delivered it.
	initial bool
	opened  bool
	// skipped means that the runtime has opened a record that was always listed behind this one, so
	// this one was delivered before.
	skipped bool
}

// load refuses a former feed's position, because the runtime has forgotten those deliveries.
func (c *collection) load(ctx context.Context) error {
	path := keyPrefix(c.p.URL)
	c.scope = scope{Path: path, Prefix: path}
	if err := c.store.load(ctx, &c.scope); err != nil {
		return err
	}
	c.scope.Lost += c.scope.Retained
	if c.scope.Path != path {
		return errPathChanged
	}
	return nil
}

func (c *collection) poll(ctx context.Context, f *fetcher) error {
	f.cached = c.cache
	f.responses = map[string]*response{}
	c.cache = nil
	now := f.now
	late, err := c.readPreviousPeriod(ctx, f)
	if err != nil {
		return err
	}
	records, err := readAll(ctx, f)
	if err != nil {
		return err
	}
	records = append(late, records...)
	baseline, err := c.scope.baseline.addVersions(records, c.p.Volatile)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.replace(f, records); err != nil {
		return err
	}
	c.scope.baseline = baseline
	if f.skipsTies {
		f.warn(tiesWarning)
	}
	if c.scope.Lost > 0 {
		f.warn(fmt.Sprintf("up to %d records were not delivered, because the server dropped them while they were waiting; get them from the server's owner, then "+setPosition+"current to clear this alert", c.scope.Lost))
	}
	c.cache = f.responses
	if !f.hasURLOf(c.scope.Now) {
		c.scope.Now = now
	}
	return nil
}

func readAll(ctx context.Context, f *fetcher) (records []record, _ error) {
	keys := map[string]bool{}
	err := f.each(ctx, "", func(p *page) bool {
		for _, r := range p.records {
			if !keys[r.key] {
				keys[r.key] = true
				records = append(records, r)
			}
		}
		return len(records) <= maxRecords
	})
	if len(records) > maxRecords {
		return nil, errTooMany
	}
	return records, err
}

// readPreviousPeriod reads the URL of the latest poll once more if {{now}} has changed it, because
// records may have been added between that poll and the end of its period.
func (c *collection) readPreviousPeriod(ctx context.Context, f *fetcher) ([]record, error) {
	if c.scope.Now.IsZero() || f.hasURLOf(c.scope.Now) {
		return nil, nil
	}
	previous := *f
	previous.now = c.scope.Now
	if err := previous.startAt(time.Time{}); err != nil {
		return nil, err
	}
	records, err := readAll(ctx, &previous)
	temporary := sdk.IsDisconnected(err) && !isRefused(err)
	if err != nil && !temporary { // the server may offer only the current period
		c.env.Log.Warn("cannot read the previous period of {{now}} in url", "error", err)
		return records, nil
	}
	return records, err
}

// isWaiting reports whether the runtime has yet to pick up a record. The runtime does not open the
// records that an earlier owner has delivered, so an initial one waits only if there was a backlog.
func (c *collection) isWaiting(e *entry) bool {
	hadBacklog := c.initialOpened >= max(c.env.MaxInFlight, 1)
	mayBeNew := !e.initial || hadBacklog
	return mayBeNew && !e.opened && !e.skipped
}

// replace makes records the listing, behind any waiting records that the server has dropped.
func (c *collection) replace(f *fetcher, records []record) error {
	var listed, retained []*entry
	byKey := make(map[string]*entry, len(records))
	for _, r := range records {
		e := byKey[r.key]
		if e == nil {
			e = &entry{found: f.now, initial: c.byKey == nil}
			if before := c.byKey[r.key]; before != nil && before.version == r.version {
				*e = *before
			}
			byKey[r.key] = e
			listed = append(listed, e)
		}
		e.record = r
		e.seen = f.now
	}
	for _, before := range c.entries {
		if byKey[before.key] != nil || !c.isWaiting(before) {
			continue
		}
		if f.now.Sub(before.seen) > retainFor || len(retained) == maxRecords {
			c.env.Log.Warn("giving up on a record that the server no longer lists", "key", before.name)
			c.scope.Lost++
			continue
		}
		e := *before
		// It stays for one more listing, in case the runtime is about to open it.
		e.skipped = c.reached.After(e.seen)
		var err error
		if e.body, err = before.body.copyTo(f.buffer); err != nil {
			return err
		}
		byKey[e.key] = &e
		retained = append(retained, &e)
	}
	c.scope.Retained = len(retained)
	c.release()
	f.buffer.retain()
	c.buffer = f.buffer
	c.entries = slices.Concat(retained, listed)
	c.byKey = byKey
	return nil
}

func (c *collection) list(ctx context.Context, failure error) (items []sdk.Item, _ error) {
	if failure != nil { // the runtime would forget the deliveries that a partial listing lacks
		return nil, failure
	}
	if err := c.store.save(ctx, &c.mu, &c.scope); err != nil {
		return nil, err
	}
	for _, e := range c.entries {
		item := e.item(c.scope.Prefix)
		item.Kept = true
		item.Recurring = true // a version that returns is delivered again
		items = append(items, item)
	}
	return items, nil
}

// Open implements [sdk.PolledSource].
func (c *collection) Open(_ context.Context, item sdk.Item) (*sdk.Content, error) {
	key, _ := item.Handle.(string)
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.byKey[identityOf(key)]
	if e == nil || e.key+e.version != key {
		return record{}.open()
	}
	if e.initial && !e.opened {
		c.initialOpened++
	}
	if e.found.After(c.reached) {
		c.reached = e.found
	}
	e.opened = true
	return e.open()
}

// Settle implements [sdk.PolledSource]. It is not called for kept items.
func (*collection) Settle(context.Context, sdk.Item) error { return nil }

func (c *collection) release() { c.buffer.release() }
