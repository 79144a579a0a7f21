package receive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// windowBytes limits the keys in a listing, so that a checkpoint fits even if all stay open.
	windowBytes = sdk.MaxCheckpoint - 96<<10
	// absentBytes limits position.Absent.
	absentBytes = 32 << 10
	// maxWindow limits the new rows in a listing.
	maxWindow = 25_000
	// maxLookupArgs keeps a lookup of open rows within the products' limits on parameters and nesting.
	maxLookupArgs = 400
)

// stallAlertAfter is how long an open transaction may hold back rows before that is an error.
var stallAlertAfter = time.Minute

// cursor is the source for a table that may not be modified. Settling a row means saving a
// position that covers it, so the runtime treats the row like any item that was removed.
//
// Rows are settled out of order. The position therefore moves to the last settled row, and names
// the unsettled rows before it. That is safe only if no row can still commit behind a listed one:
// see committed, and listBehindTransactions. lookBehind and audit notice when that assumption fails.
type cursor struct {
	*table

	// The SDK never runs Flush concurrently with another method, or List with itself.
	loaded bool
	saved  position
	// unsaved means that the ledger lacks a change to saved that the next owner could also work out.
	unsaved bool
	// open holds the listed rows up to saved.Through, and ahead those after it, in order.
	open, ahead []sdk.Item
	truncated   bool
	// stalled is the first row that an open transaction holds back, and stalledSince since when.
	stalled      string
	stalledSince time.Time
	// appeared holds the time of the first listing of each row in ahead.
	appeared map[string]time.Time
	horizon  *database.Horizon
	// waiting and hot belong to findHot.
	waiting map[string]waitingRow
	hot     map[string]bool
	// These belong to audit. returned counts the absent rows that have come back since the last one.
	nextAudit, inspectedAt time.Time
	info                   database.TableInfo
	returned               int
	failingSince           map[string]time.Time

	mu      sync.Mutex
	settled map[string]sdk.Item // since the last Flush
	// taken holds the unsettled rows that may have been opened, and so may be suspended.
	taken map[string]bool
}

var errOtherPosition = errors.New("restore query and cursor, set a new position, or choose a new consumer name")

var _ sdk.Batcher = (*cursor)(nil)

// committed selects the rows before which no open transaction can write, or all rows if the
// database cannot tell.
func (c *cursor) committed(ctx context.Context) (*selection, error) {
	s := c.selection()
	column := s.column(c.p.Key[0])
	switch c.p.CursorType {
	case cursorXID8:
		// Within one statement, the snapshot is the one that the rows are read with.
		s.where(column + " < (SELECT pg_snapshot_xmin(pg_current_snapshot()))")
	case cursorRowVersion:
		// The function ignores snapshots, so it must run before the rows' snapshot is taken.
		ctx, cancel := c.db.Bound(ctx)
		defer cancel()
		var limit []byte
		if err := c.db.QueryRowContext(ctx, "SELECT MIN_ACTIVE_ROWVERSION()").Scan(&limit); err != nil {
			return nil, c.db.Mark("read the lowest active rowversion", err)
		}
		s.where(column + " < " + s.bind(database.Value{Kind: database.Binary, Text: string(limit)}))
	}
	return s, nil
}

// List implements [sdk.PolledSource].
func (c *cursor) List(ctx context.Context) ([]sdk.Item, error) {
	c.notifications.start(ctx)
	if err := c.load(ctx); err != nil {
		return nil, err
	}
	if err := c.checkRewind(ctx); err != nil {
		return nil, err
	}
	if err := c.listOpen(ctx); err != nil {
		return nil, err
	}
	c.checked("look behind the cursor", c.lookBehind(ctx))
	c.audit(ctx) // before new rows take the room that late ones need
	if err := c.listBehindTransactions(ctx); err != nil {
		return nil, err
	}
	if !c.truncated {
		c.checked("check for rows that wait for an older transaction", c.checkStall(ctx))
	}
	items := c.pending()
	if c.showGaps(); c.unsaved {
		if err := c.save(ctx, c.saved); err != nil { // the next poll or Flush tries again
			c.env.Log.Warn("cannot update the cursor's checks", "error", err)
		}
	}
	if c.listed(items, c.saved.Through); c.truncated {
		return items, fmt.Errorf("%w: more than %d rows are pending, so they are delivered over several polls; check for suspended messages",
			sdk.ErrTruncatedInOrder, len(items))
	}
	return items, nil
}

// listAhead lists the rows after the position.
func (c *cursor) listAhead(ctx context.Context) error {
	s, err := c.committed(ctx)
	if err != nil {
		return err
	}
	all, more, err := s.behind(c.saved.Through).list(ctx, min(c.p.MaxRows, maxWindow)+len(c.saved.Early))
	if err = cmp.Or(err, c.checkKeyOrder(all)); err != nil {
		return err
	}
	ahead, err := c.untilNow(ctx, all)
	if err != nil {
		return err
	}
	more = more && len(ahead) == len(all)
	room := windowBytes - sizeOfKeys(c.saved.Open)
	for i, it := range ahead {
		k := it.Handle.(key)
		if k.hasNull() || i > 0 && it.Key == ahead[i-1].Key {
			return fmt.Errorf("the cursor value %s is NULL or not unique, so rows could be skipped; add a unique NOT NULL column to cursor", it.Key)
		}
		if room -= k.size(); room < 0 {
			ahead, more = ahead[:i], true
			break
		}
	}
	c.noteAbsent(keysOf(c.ahead), ahead)
	c.ahead, c.truncated = ahead, more
	return nil
}

// pending returns the listing.
func (c *cursor) pending() (items []sdk.Item) {
	early := c.early()
	if c.findHot(early); !c.truncated {
		c.saved.Early = nil // forget the versions that are gone
	}
	for _, it := range slices.Concat(c.open, c.ahead) {
		if isEarly(early, it) {
			if !c.truncated {
				c.saved.Early = append(c.saved.Early, hashName(it.Key))
			}
			continue
		}
		if !c.hot[it.Key] { // by the time a row has been listed for this long, the earlier ones are listed too
			it.StableFor = c.delay(it)
		}
		items = append(items, it)
	}
	return items
}

// noteAbsent updates saved.Absent, given some rows of the previous listing and their successors. It
// returns the number of absent rows that are back.
func (c *cursor) noteAbsent(before []key, now []sdk.Item) (returned int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	listed := namesOf(now)
	absent := slices.DeleteFunc(slices.Clone(c.saved.Absent), func(k key) bool { return listed[c.name(k)] })
	returned = len(c.saved.Absent) - len(absent)
	for _, k := range before {
		if name := c.name(k); c.taken[name] && !listed[name] {
			absent, c.unsaved = append(absent, k), true
		}
	}
	for size := sizeOfKeys(absent); size > absentBytes; absent = absent[1:] {
		size -= absent[0].size()
		delete(c.taken, c.name(absent[0]))
	}
	c.saved.Absent = absent
	return returned
}

// Open implements [sdk.PolledSource].
func (c *cursor) Open(ctx context.Context, it sdk.Item) (*sdk.Content, error) {
	content, err := c.table.Open(ctx, it)
	if !sdk.IsGone(err) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.taken[it.Key] = true
	}
	return content, err
}

// load reads the position from the ledger, or saves the initial one.
func (c *cursor) load(ctx context.Context) error {
	if c.loaded {
		return nil
	}
	data, err := c.env.LoadCheckpoint(ctx)
	if err != nil {
		return fmt.Errorf("load the position of consumer %s: %w", c.p.Consumer, err)
	}
	if len(data) > 0 {
		saved, err := decodePosition(data, positionTable(c.query), c.p.Key)
		if err != nil {
			return fmt.Errorf("consumer %s: %w; %w", c.p.Consumer, err, errOtherPosition)
		}
		for _, k := range slices.Concat(saved.Open, saved.Absent) {
			c.taken[c.name(k)] = true // nothing is listed yet, so Open cannot run
		}
		c.saved, c.loaded = saved, true
		return nil
	}
	if c.saved, err = c.initial(ctx); err == nil && c.p.Start == "new" {
		err = c.save(ctx, c.saved) // or the next owner would skip the rows that arrive until then
	}
	c.loaded = err == nil
	return err
}

func (c *cursor) initial(ctx context.Context) (p position, err error) {
	p = position{Table: positionTable(c.query), Columns: c.p.Key}
	if c.p.Start == "new" {
		p.Through, err = c.newest(ctx)
	}
	return p, err
}

// listOpen lists the unsettled rows up to the position.
func (c *cursor) listOpen(ctx context.Context) error {
	var open []sdk.Item
	for keys := range slices.Chunk(slices.Concat(c.saved.Absent, c.saved.Open), max(maxLookupArgs/len(c.p.Key), 1)) {
		if c.saved.Through == nil {
			break
		}
		items, more, err := c.selection().oneOf(keys...).upTo(c.saved.Through).list(ctx, len(keys))
		if err != nil {
			return err
		}
		if more || len(namesOf(items)) < len(items) {
			return errors.New("the cursor columns are not unique, so rows could be skipped; add a unique column to cursor")
		}
		open = append(open, items...)
	}
	c.returned += c.noteAbsent(c.saved.Open, open)
	c.open, c.saved.Open = open, keysOf(open)
	return nil
}

// checkStall reports rows that have been held back for long, because that stops the location
// without any call failing.
func (c *cursor) checkStall(ctx context.Context) error {
	if c.p.CursorType == cursorSequence {
		return nil
	}
	through := c.saved.Through
	if len(c.ahead) > 0 {
		through = c.ahead[len(c.ahead)-1].Handle.(key)
	}
	ctx, cancel := c.briefly(ctx)
	defer cancel()
	held, _, err := c.selection().behind(through).list(ctx, 1)
	switch {
	case err != nil:
		return err
	case len(held) == 0:
		c.stalled = ""
		c.env.ReportError(nil)
	case held[0].Key != c.stalled:
		c.stalled, c.stalledSince = held[0].Key, time.Now()
		c.env.ReportError(nil)
	case time.Since(c.stalledSince) >= stallAlertAfter:
		c.env.ReportError(fmt.Errorf("row %s and later rows have waited since %s for an older transaction on the server of %s; commit or terminate that transaction",
			c.stalled, c.stalledSince.UTC().Format(time.RFC3339), c.p.Target()))
	}
	return nil
}

// checkRewind fails once the database's counter has been behind the position, such as after a restore.
func (c *cursor) checkRewind(ctx context.Context) (err error) {
	if !c.saved.Rewound {
		if c.saved.Rewound, err = c.counterIsBehind(ctx, c.saved.Through); !c.saved.Rewound {
			return err
		}
		c.unsaved = true
	}
	if c.unsaved {
		err = c.save(ctx, c.saved)
	}
	return errors.Join(fmt.Errorf("the position of consumer %s was ahead of %s, which may have been restored, so new rows would be skipped; run `fairlead location set-position`, or choose a new consumer name",
		c.p.Consumer, c.p.Target()), err)
}

func (c *cursor) counterIsBehind(ctx context.Context, through key) (bool, error) {
	if c.p.CursorType == cursorSequence || through == nil {
		return false, nil
	}
	query := "SELECT 1 WHERE pg_snapshot_xmax(pg_current_snapshot()) <= $1::xid8"
	if c.p.CursorType == cursorRowVersion {
		query = "SELECT 1 WHERE @@DBTS < @p1"
	}
	ctx, cancel := c.db.Bound(ctx)
	defer cancel()
	sets, err := c.db.Read(ctx, c.db, query, []any{through[0].Arg(c.p.Driver)}, maxResult)
	return err == nil && len(rowsOf(sets)) > 0, c.db.Mark("check the position", err)
}

// Settle implements [sdk.PolledSource]. The row counts as settled after the next Flush.
func (c *cursor) Settle(_ context.Context, it sdk.Item) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.settled == nil {
		c.settled = map[string]sdk.Item{}
	}
	c.settled[it.Key] = it
	c.pages.exclude(it.Key)
	return nil
}

// Flush implements [sdk.Batcher].
func (c *cursor) Flush(ctx context.Context) error {
	c.mu.Lock()
	settled := c.settled
	c.settled = nil
	c.mu.Unlock()
	if len(settled) == 0 {
		return nil
	}
	next, open, n := c.advance(settled)
	if c.truncated {
		if err := c.checkCovered(ctx, next.Through, settled); err != nil {
			return err
		}
	}
	if err := c.save(ctx, next); err != nil {
		return err
	}
	c.saved, c.open, c.ahead = next, open, c.ahead[n:]
	for name, it := range settled {
		delete(c.taken, name)
		delete(c.waiting, identity(it.Handle.(key)))
	}
	return nil
}

// advance returns the position that covers the settled rows, its open rows, and how many rows of
// c.ahead it passes.
func (c *cursor) advance(settled map[string]sdk.Item) (next position, open []sdk.Item, n int) {
	next = c.saved
	isSettled, early := func(name string) bool { _, ok := settled[name]; return ok }, c.early()
	for i, it := range c.ahead {
		switch {
		case !isSettled(it.Key):
		case c.hot[it.Key]:
			next.Early = append(slices.Clip(next.Early), hashName(it.Key))
		default:
			next.Through, n = it.Handle.(key), i+1
		}
	}
	open = slices.DeleteFunc(slices.Concat(c.open, c.ahead[:n]), func(it sdk.Item) bool { return isSettled(it.Key) || isEarly(early, it) })
	next.Open = keysOf(open)
	next.Absent = slices.DeleteFunc(slices.Clone(next.Absent), func(k key) bool { return isSettled(c.name(k)) })
	if t := next.Trail; t != nil {
		next.Trail = t.with(passed(t.recent, c.ahead[:n]), 2*recentRows) // the next poll compares them before it trims them
	}
	return next, open, n
}

// checkCovered fails if a settled row still exists after through. Late rows have then pushed it out
// of the listing, so no position can cover it yet. A row that was deleted or changed needs none.
func (c *cursor) checkCovered(ctx context.Context, through key, settled map[string]sdk.Item) error {
	unlisted := maps.Clone(settled)
	for _, items := range [][]sdk.Item{c.open, c.ahead} {
		for i := 0; i < len(items) && len(unlisted) > 0; i++ {
			delete(unlisted, items[i].Key)
		}
	}
	for keys := range slices.Chunk(keysOf(slices.Collect(maps.Values(unlisted))), max(maxLookupArgs/len(c.p.Key), 1)) {
		items, _, err := c.selection().oneOf(keys...).behind(through).list(ctx, 1)
		if err != nil {
			return err
		}
		if len(items) > 0 {
			return fmt.Errorf("delivered row %s is waiting for earlier rows; retrying automatically", items[0].Key)
		}
	}
	return nil
}

func (c *cursor) save(ctx context.Context, p position) error {
	if err := saveCheckpoint(ctx, c.env, p, c.p.positionText(p.Through)); err != nil {
		return fmt.Errorf("save the position of consumer %s: %w", c.p.Consumer, err)
	}
	c.unsaved = false
	return nil
}

// Examine implements [sdk.Examiner]. It cannot see the ledger, so it shows what a new consumer
// would pick up.
func (c *cursor) Examine(ctx context.Context, x *sdk.Examination) error {
	if c.p.mayLoseRows() {
		if err := c.horizon.RemoveEnded(ctx); err != nil {
			return err
		}
	}
	if text := c.blindNotice(); text != "" {
		x.Warn("%s", text)
	}
	if c.p.CursorType == cursorSequence {
		x.Step("check the cursor", "rows that reuse passed values, as after a reload of the table, are skipped and may raise no alert")
	}
	if c.query.Filters() {
		x.Warn("the query has a join or filter, so a row can enter its result after the cursor has passed it; it is delivered only within %d rows of the position, so use conditions that never change, or use key and after", maxSpans*spanRows)
	}
	start, err := c.initial(ctx)
	if err != nil {
		return err
	}
	s, err := c.committed(ctx)
	if err != nil {
		return err
	}
	return s.behind(start.Through).examine(ctx, x)
}
