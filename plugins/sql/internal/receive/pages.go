package receive

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// pageBytes limits a page, and cacheBytes all rows that were read ahead.
	pageBytes  = 4 << 20
	cacheBytes = 4 * pageBytes
	minPage    = 4
)

// pageLifetime limits how stale a row can be when it is picked up.
var pageLifetime = 2 * time.Second

// pages holds the listed rows that were read ahead of Open. Each is handed out once, so a retry
// always sees the table. Safe for concurrent use.
type pages struct {
	mu     sync.Mutex
	listed []sdk.Item
	index  map[string]int
	// taken holds the listed rows that were opened or settled. They are not read ahead.
	taken    map[string]bool
	rows     map[string]cachedRow
	versions map[string]rowVersion
	bytes    int
	// length is the number of rows in the next page, unless rowBytes limits it further.
	length, rowBytes int
}

type cachedRow struct {
	database.Set
	readAt time.Time
}

func newPages() *pages {
	return &pages{taken: map[string]bool{}, rows: map[string]cachedRow{}, versions: map[string]rowVersion{}, length: maxLookupArgs}
}

func sizeOf(set database.Set) (n int) {
	for _, row := range set.Rows {
		for _, v := range row {
			n += len(v.Text) + 32
		}
	}
	return n
}

// setListing replaces the rows that can be read ahead.
func (p *pages) setListing(items []sdk.Item) {
	index := make(map[string]int, len(items))
	for i, it := range items {
		index[it.Key] = i
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.listed, p.index = items, index
	maps.DeleteFunc(p.taken, func(name string, _ bool) bool { _, listed := index[name]; return !listed })
	maps.DeleteFunc(p.versions, func(name string, _ rowVersion) bool { return !p.taken[name] })
	for name := range p.rows {
		if _, listed := index[name]; !listed {
			p.removeLocked(name)
		}
	}
}

func (p *pages) removeLocked(name string) {
	p.bytes -= sizeOf(p.rows[name].Set)
	delete(p.rows, name)
}

// take returns a row that was read ahead.
func (p *pages) take(name string) (database.Set, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	row, ok := p.rows[name]
	if ok = ok && time.Since(row.readAt) < pageLifetime; ok {
		p.taken[name] = true
		p.removeLocked(name)
	}
	return row.Set, ok
}

// exclude keeps a row from being handed out, even if its page is just being read.
func (p *pages) exclude(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.taken[name] = true
	p.removeLocked(name)
}

// next returns the page to read for an item. It starts a little earlier, because up to overlap
// items are opened in any order. Pages shrink while their rows expire unused.
func (p *pages) next(it sdk.Item, overlap int) []sdk.Item {
	p.mu.Lock()
	defer p.mu.Unlock()
	length := min(2*p.length, max(maxLookupArgs/len(it.Handle.(key)), 1))
	for name, row := range p.rows {
		if time.Since(row.readAt) >= pageLifetime || p.bytes > cacheBytes-pageBytes {
			p.removeLocked(name)
			length = max(p.length/4, minPage)
		}
	}
	p.length, length = length, min(length, pageBytes/max(p.rowBytes, 1))
	page := []sdk.Item{it}
	at, listed := p.index[it.Key]
	if !listed {
		return page
	}
	for _, other := range p.listed[max(at-overlap, 0):min(at+2*length, len(p.listed))] {
		if _, cached := p.rows[other.Key]; len(page) < length && !cached && !p.taken[other.Key] && other.Key != it.Key && !other.Handle.(key).hasNull() {
			page = append(page, other)
		}
	}
	return page
}

func (p *pages) add(rows map[string]database.Set) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	for name, set := range rows {
		if _, listed := p.index[name]; listed && !p.taken[name] {
			p.removeLocked(name)
			p.rows[name] = cachedRow{set, now}
			p.bytes += sizeOf(set)
		}
	}
}

// measure records the size of a row. The estimate falls slowly, because a server sends the rest of
// a page that is too large.
func (p *pages) measure(size int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rowBytes = max(size, p.rowBytes-p.rowBytes/16)
}

// opened remembers the version of a row that was handed out, for as long as the row is listed.
func (p *pages) opened(name string, v rowVersion) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.versions[name] = v
}

func (p *pages) version(name string) rowVersion {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.versions[name]
}

// Open implements [sdk.PolledSource]. The content, properties and digest come from one read.
func (t *table) Open(ctx context.Context, it sdk.Item) (*sdk.Content, error) {
	set, ok := t.pages.take(it.Key)
	var err error
	if !ok && !it.Handle.(key).hasNull() {
		if set, err = t.readPage(ctx, it); err != nil {
			return nil, err
		}
	}
	if len(set.Rows) != 1 {
		if set, err = t.readRow(ctx, it); err != nil {
			return nil, err
		}
	}
	t.pages.measure(sizeOf(set))
	b, err := t.p.encodeRow(set, set.Rows[0])
	if err != nil {
		return nil, err
	}
	columns := t.p.listedColumns()
	values, _ := pick(set, set.Rows[0], columns...) // encodeRow has found them
	content := b.content()
	content.Context = t.p.item(t.query.Table, columns, values).Context
	version := t.versionOf(set)
	t.pages.opened(it.Key, version)
	content.Digest = version.digest
	content.Unversioned = !t.p.sendsEdits()
	return content, nil
}

// readPage reads an item together with those listed around it. It returns no row if the item must be
// read alone, such as when another row has made the query fail.
func (t *table) readPage(ctx context.Context, it sdk.Item) (database.Set, error) {
	if err := t.reading.Acquire(ctx, 1); err != nil {
		return database.Set{}, err
	}
	defer t.reading.Release(1)
	if set, ok := t.pages.take(it.Key); ok {
		return set, nil
	}
	if !t.measured {
		set, err := t.readRow(ctx, it)
		if err != nil {
			return set, err
		}
		t.measured = true
		t.pages.measure(sizeOf(set))
		t.warnings.set("inputs", t.hiddenInputWarning(ctx, set))
	}
	page := t.pages.next(it, t.env.MaxInFlight)
	if t.pages.exclude(it.Key); len(page) == 1 {
		return database.Set{}, nil
	}
	ctx, cancel := t.db.Bound(ctx)
	defer cancel()
	rows, err := t.lookup(ctx, t.db, page, "q.*", 2*pageBytes)
	if err != nil {
		t.pages.measure(pageBytes) // read the next rows alone
		return database.Set{}, nil
	}
	t.pages.add(rows)
	return rows[it.Key], nil
}

// selectRow returns a set with exactly one row.
func (t *table) selectRow(ctx context.Context, it sdk.Item) (database.Set, error) {
	if it.Handle.(key).hasNull() {
		return database.Set{}, sdk.Permanent(fmt.Errorf("row %s has NULL in a key column; correct the row, or exclude it in the query", it.Key))
	}
	ctx, cancel := t.db.Bound(ctx)
	defer cancel()
	rows, err := t.lookup(ctx, t.db, []sdk.Item{it}, "q.*", maxResult)
	switch set := rows[it.Key]; {
	case errors.Is(err, database.ErrTooLarge):
		return set, sdk.Permanent(fmt.Errorf("read row %s: %w", it.Key, err))
	case err != nil:
		return set, t.db.Mark("read row "+it.Key, err)
	case len(set.Rows) == 0:
		return set, sdk.Gone(fmt.Errorf("the query no longer returns row %s", it.Key))
	case len(set.Rows) > 1:
		return set, sdk.Permanent(fmt.Errorf("several rows have the key %s; add a unique column to the key", it.Key))
	default:
		return set, nil
	}
}

// errAmbiguous means that several items cannot be handled together.
var errAmbiguous = errors.New("the rows do not correspond to their keys")

// lookup selects the items' rows in one query, and returns them by item key.
func (t *table) lookup(ctx context.Context, q database.Querier, items []sdk.Item, columns string, limit int) (map[string]database.Set, error) {
	s := t.selection().oneOf(keysOf(items)...)
	sets, err := t.db.Read(ctx, q, s.text(columns, len(items)+1), s.args, limit)
	switch rows := rowsOf(sets); {
	case err != nil, len(rows) == 0:
		return nil, err
	case len(items) == 1:
		return map[string]database.Set{items[0].Key: sets[0]}, nil
	case len(rows) > len(items):
		return nil, errAmbiguous
	}
	found := make(map[string]database.Set, len(items))
	for _, row := range sets[0].Rows {
		k, err := pick(sets[0], row, t.p.Key...)
		if err != nil {
			return nil, err
		}
		name := t.name(k)
		found[name] = database.Set{Columns: sets[0].Columns, Rows: append(found[name].Rows, row)}
	}
	return found, nil
}

func keysOf(items []sdk.Item) []key {
	keys := make([]key, len(items))
	for i, it := range items {
		keys[i] = it.Handle.(key)
	}
	return keys
}
