package receive

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxLate limits the rows behind the position that one poll picks up.
const maxLate = 5000

// auditPause is the pause after an audit, as a multiple of its duration.
var auditPause time.Duration = 30

// briefly limits a check on SQL Server, where reads wait for uncommitted rows.
func (c *cursor) briefly(ctx context.Context) (context.Context, context.CancelFunc) {
	if c.p.Driver == database.SQLServer {
		return context.WithTimeout(ctx, 2*time.Second)
	}
	return context.WithCancel(ctx)
}

// checked reports a check that keeps failing. The listing does not depend on it.
func (c *cursor) checked(what string, err error) {
	if err == nil {
		delete(c.failingSince, what)
		c.warnings.set(what, "")
		return
	}
	if c.failingSince[what] = cmp.Or(c.failingSince[what], time.Now()); time.Since(c.failingSince[what]) >= stallAlertAfter {
		c.warnings.set(what, fmt.Sprintf("cannot %s: %v; check for long transactions, and for an index on the cursor columns", what, err))
	}
}

// reportGap raises an alert that lasts until an operator sets the position.
func (c *cursor) reportGap(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if text = plaintext.Cut(text, 1000); slices.Contains(c.saved.Gaps, text) {
		return
	}
	c.env.Log.Error("the cursor may have skipped rows", "reason", text)
	c.saved.Gaps, c.unsaved = append(c.saved.Gaps[:min(len(c.saved.Gaps), 2)], text), true // the first two and the latest
}

func (c *cursor) showGaps() {
	text := strings.Join(c.saved.Gaps, "; ")
	if text != "" {
		text += "; run `fairlead location set-position` with an earlier position to deliver from there, or with the current one to clear this alert"
	}
	c.warnings.set("gaps", text)
}

// newTrail returns a trail that takes the rows up to a position for delivered.
func (c *cursor) newTrail(ctx context.Context, through key) (*trail, error) {
	t := trail{Query: c.queryHash()}
	if through == nil {
		return &t, nil
	}
	items, _, err := c.selection().notNull().upTo(through).last(ctx, recentRows+1)
	if err != nil {
		return nil, err
	}
	if len(items) > recentRows {
		t.Floor, items = items[recentRows].Handle.(key), items[:recentRows]
	}
	slices.Reverse(items)
	return t.with(passed(nil, items), recentRows), nil
}

func (c *cursor) queryHash() uint64 {
	return hashName(strings.Join(strings.Fields(c.query.Source), " "))
}

func passed(rows []passedRow, items []sdk.Item) []passedRow {
	rows = slices.Clone(rows)
	for _, it := range items {
		rows = append(rows, passedRow{id: hashName(it.Key), key: it.Handle.(key)})
	}
	return rows
}

// lookBehind adds the rows that have appeared among the recently passed ones to the open rows.
func (c *cursor) lookBehind(ctx context.Context) (err error) {
	ctx, cancel := c.briefly(ctx)
	defer cancel()
	t := c.saved.Trail
	if t == nil || t.Query != c.queryHash() {
		if err := c.checkFuturePosition(ctx); err != nil {
			return err
		}
		c.saved.Trail, err = c.newTrail(ctx, c.saved.Through)
		c.unsaved = true
		return err
	}
	if c.saved.Through == nil {
		return nil
	}
	items, more, err := c.selection().notNull().behind(t.counted()).upTo(c.saved.Through).list(ctx, len(t.recent)+maxLate)
	if err != nil {
		return err
	}
	if more || !c.pickUpLate(idsOf(t.recent), items) {
		c.reportGap("too many rows appeared behind the cursor, after position %s, and were skipped", c.p.positionText(t.counted()))
		c.saved.Trail, err = c.newTrail(ctx, c.saved.Through)
		return err
	}
	c.saved.Trail = t.with(passed(nil, items), recentRows)
	c.unsaved = c.unsaved || !bytes.Equal(t.Recent, c.saved.Trail.Recent)
	return nil
}

// pickUpLate adds the items that the cursor has not passed to the open rows. It returns false if
// they do not fit in the position.
func (c *cursor) pickUpLate(passedIDs []uint64, items []sdk.Item) bool {
	known, open := map[uint64]int{}, namesOf(c.open)
	for _, id := range passedIDs {
		known[id]++
	}
	var late []sdk.Item
	for i, it := range items {
		id := hashName(it.Key)
		switch known[id]--; {
		case known[id] >= 0:
		case i > 0 && items[i-1].Key == it.Key:
			c.reportGap("a second row with the cursor value %s was skipped, so cursor needs a unique column", it.Key)
		case !open[it.Key]:
			late = append(late, it)
		}
	}
	if len(late) == 0 {
		return true
	}
	if sizeOfKeys(c.saved.Open)+sizeOfKeys(keysOf(late)) > windowBytes {
		return false
	}
	c.env.Log.Warn("rows appeared behind the cursor, and are delivered out of order", "rows", len(late), "first", late[0].Key)
	c.open = append(c.open, late...)
	c.saved.Open = keysOf(c.open)
	c.unsaved = true
	return true
}

// audit runs the checks that can be slow, for a small share of the time.
func (c *cursor) audit(ctx context.Context) {
	began := time.Now()
	if began.Before(c.nextAudit) && c.returned == 0 {
		return
	}
	if time.Since(c.inspectedAt) > 10*time.Minute {
		c.info, _ = c.db.Inspect(ctx, c.query.Table) // without it, every column is checked for NULL
		c.inspectedAt = time.Now()
	}
	c.checked("count the rows behind the cursor", c.checkSpans(ctx))
	c.checked("check for reused keys", c.checkCounter(ctx))
	c.checked("check the cursor columns for NULL", c.checkNull(ctx))
	c.nextAudit = time.Now().Add(auditPause * time.Since(began))
}

func (c *cursor) checkSpans(ctx context.Context) error {
	expected, t := c.returned, c.saved.Trail
	c.returned = 0
	if t == nil {
		return nil
	}
	from := t.Floor
	for i := range t.Spans {
		if err := c.checkSpan(ctx, from, &t.Spans[i], expected); err != nil {
			return err
		}
		from = t.Spans[i].Through
	}
	return nil
}

// checkSpan picks up the rows that have appeared in a span, or reports them if it cannot tell which they
// are. Up to expected of them are open rows that have returned.
func (c *cursor) checkSpan(ctx context.Context, from key, s *span, expected int) error {
	ctx, cancel := c.briefly(ctx)
	defer cancel()
	rows := c.selection().notNull().behind(from).upTo(s.Through)
	if n, err := rows.count(ctx, s.Rows+1); err != nil || n == s.Rows && s.isIdentified() {
		return err
	}
	items, more, err := rows.list(ctx, s.Rows+spanRows)
	if err != nil {
		return err
	}
	skipped := len(items) - s.Rows - expected
	switch {
	case more, !s.isIdentified():
	case c.pickUpLate(s.ids, items):
		skipped = 0
	default:
		skipped = max(skipped, 1)
	}
	if skipped > 0 {
		c.reportGap("at least %d rows appeared behind the cursor, between positions %s and %s, and were skipped", skipped, c.p.positionText(from), c.p.positionText(s.Through))
	}
	c.unsaved = c.unsaved || len(items) != s.Rows
	s.Rows = len(items)
	s.ids = idsOf(passed(nil, items))
	return nil
}

// checkNull reports rows that no comparison with the position selects.
func (c *cursor) checkNull(ctx context.Context) error {
	ctx, cancel := c.briefly(ctx)
	defer cancel()
	for _, name := range c.p.Key {
		if column, stored := c.info.Column(name); stored && !column.Nullable && !slices.Contains(c.query.Words, "JOIN") {
			continue
		}
		s := c.selection()
		items, _, err := s.where(s.column(name)+" IS NULL").list(ctx, 1)
		if len(items) > 0 {
			c.warnings.set("null", fmt.Sprintf("rows with NULL in cursor column %s are not delivered, such as %s; give them a value, or exclude them in the query", name, items[0].Key))
		}
		if err != nil || len(items) > 0 {
			return err
		}
	}
	c.warnings.set("null", "")
	return nil
}
