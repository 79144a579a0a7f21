package poll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// limits keep a feed's position small. All count records.
type limits struct {
	// A poll reads no further page once it has added batch records, or once undelivered are waiting.
	batch, undelivered int
	// recent is the number of keys to remember besides those of the current page.
	recent int
}

var defaultLimits = limits{batch: 1000, undelivered: 5000, recent: 1000}

// maxShifts is how often one poll starts again because records have moved between pages.
const maxShifts = 5

var (
	errShifted      = errors.New("records keep moving between pages; sort them oldest first in the request, or page by cursor")
	errDeltaExpired = errors.New("the server no longer accepts the stored delta link or token; " + setPosition + "start to deliver every record again")
	errBacklog      = errors.New("the server has more records than one poll can track; the rest follows once these are delivered or discarded")
)

// feed polls incrementally. A poll starts from one stored value (a time, a delta link or a page),
// follows the pages to the end, and drops repeats by key.
//
// A record enters the stored position before it is listed, with the request that returned it, and leaves
// it when it is settled. So a suspended record does not hold up the pages after it.
type feed struct {
	store  store
	p      *properties
	env    sdk.Env
	limits limits
	// auditDue is the earliest time of the next audit.
	auditDue time.Time
	// caughtUp means that this process has finished a walk. An audit must not delay its first listing.
	caughtUp bool

	mu       sync.Mutex
	recovery recovery
	// Only poll changes position, except for its Undelivered.
	position position
	// records are the undelivered records that this process has read, by item key. Each retains its buffer.
	records map[string]record
	// untilPoll counts the settles until an early poll, if the latest one left pages unread.
	untilPoll int
	// more means that the latest walk has not reached the last page.
	more bool
}

func (d *feed) load(ctx context.Context) error {
	var p position
	if err := d.store.load(ctx, &p); err != nil {
		return err
	}
	settings := settingsHash(d.p)
	switch {
	case p.isAtStart():
		p.Window.From = d.p.Since.start()
		p.Complete = true
	case p.Settings != "" && p.Settings != settings:
		return errors.New("url, body, records, key, since or paging has changed, so the stored position may skip or repeat records; " + setPosition + "current to keep it, or with start")
	}
	p.Settings, p.Prefix = settings, cmp.Or(p.Prefix, keyPrefix(d.p.URL))
	d.position = p
	return nil
}

func (d *feed) poll(ctx context.Context, f *fetcher) error {
	if err := d.recoverRecords(ctx, f); err != nil {
		return err
	}
	err := errShifted
	for try := 0; try < maxShifts && errors.Is(err, errShifted); try++ {
		err = d.advance(ctx, f)
	}
	if d.position.SkippedTies && d.p.cursorMayTie() {
		f.warn(tiesWarning + "; " + setPosition + "start to deliver everything again, or with current to clear this alert")
	}
	if d.position.Scrolls {
		f.warn("the server returns different records for the same cursor, so paging.resume can miss records; remove it, then " + setPosition + "start to deliver everything again")
	}
	if d.position.Inserted {
		f.warn("the server has inserted records before the stored position, and they were not picked up; check that url lists the oldest records first, then " + setPosition + "an earlier position, or with current to clear this alert")
	}
	if d.position.Window.Shortened {
		f.warn("too many records changed within since.overlap, so any that became visible late were not picked up; " + setPosition + "an earlier since=TIME to deliver that period again, or with current to clear this alert")
	}
	return err
}

// advance walks from the stored position.
func (d *feed) advance(ctx context.Context, f *fetcher) error {
	first, err := d.firstPage(ctx, f)
	if err != nil || first == nil {
		return err
	}
	wasCaughtUp := d.caughtUp
	added, err := d.walkFrom(ctx, f, first)
	if err != nil || added > 0 || !wasCaughtUp {
		return err
	}
	return d.audit(ctx, f)
}

// firstPage returns the page that a walk starts with, or nil if the server lists nothing.
func (d *feed) firstPage(ctx context.Context, f *fetcher) (*page, error) {
	if err := f.startAt(d.position.Window.From); err != nil {
		return nil, err
	}
	first, err := f.page(ctx, d.position.Page)
	switch {
	case d.position.Page == "":
	case d.p.storesPage():
		return d.realign(ctx, f, first, err)
	case isGone(err):
		return nil, fmt.Errorf("%w; %w", err, errDeltaExpired)
	}
	return first, err
}

// walkFrom accepts pages until the last one or a limit, and returns the number of new records.
func (d *feed) walkFrom(ctx context.Context, f *fetcher, current *page) (total int, _ error) {
	d.mu.Lock()
	d.more = true
	d.mu.Unlock()
	for w := f.walk(); ; {
		added, err := d.accept(f, current)
		if err != nil {
			return total, err
		}
		total += added
		// A location that is polled at fixed times cannot ask for an early poll.
		canPause := d.env.PollEvery > 0 && !d.p.Paging.mayScroll(current)
		if total >= d.limits.batch && canPause {
			d.mu.Lock()
			d.untilPoll = total - total/4 // some may be suspended
			d.mu.Unlock()
			return total, nil
		}
		next, err := d.step(ctx, w, current)
		if err != nil {
			return total, err
		}
		if next == nil {
			d.finish(f, current)
			return total, nil
		}
		current = next
	}
}

// finish sets the value that the next poll starts from, after the last page.
func (d *feed) finish(f *fetcher, last *page) {
	d.mu.Lock()
	defer d.mu.Unlock()
	at := &d.position
	at.Trial.CaughtUp = true
	d.caughtUp = true
	d.more = false
	namesStart := last.last && last.next != ""
	switch {
	case d.p.Since.isSet():
		if !f.incomplete {
			// A record that was edited during the walk may be on a page that was already read.
			at.Window.advance(earlier(at.Window.newest(), f.began).Add(-d.p.Since.overlap()))
		}
	case last.delta:
		at.Page = last.next
		at.Trial.Head = ""
	case namesStart && !d.p.Paging.mayShift(last.next): // older cursors expire
		at.Page = last.next
	}
}

func (d *feed) hasMore() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.more
}

// step returns the next page to accept, or nil.
func (d *feed) step(ctx context.Context, w *walk, current *page) (*page, error) {
	if d.p.storesPage() {
		return d.nextStorable(ctx, w, current)
	}
	next, err := w.after(ctx, current)
	paging := d.p.Paging
	stable := paging.Delta != "" || paging.FromRecord != "" || paging.mayScroll(current)
	// If a named page does not exist, its records may have just moved to this one.
	namesNext := current.next != "" && !current.last
	if err != nil || stable || !namesNext {
		return next, err
	}
	return next, d.reread(ctx, w.fetcher, current, next)
}

// reread picks up the records that moved onto a page while its successor was read. Starting over
// instead would never reach the end of a busy list.
func (d *feed) reread(ctx context.Context, f *fetcher, p, next *page) error {
	again, err := f.page(ctx, p.token)
	switch {
	case err != nil:
		return err
	case p.startsWith(again) && again.startsWith(p):
		again.body.discard()
		return nil
	case !again.overlaps(p): // unread records may have moved past the page
		again.body.discard()
		return errShifted
	}
	if next != nil { // an edit must not overtake the earlier version on that page
		again.records = slices.DeleteFunc(again.records, next.hasOtherVersion)
	}
	_, err = d.accept(f, again)
	return err
}

// accept adds a page to the position, and returns the number of new records on it.
func (d *feed) accept(f *fetcher, p *page) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	next := d.position
	next.SkippedTies = next.SkippedTies || f.skipsTies
	u := undelivered{Page: p.token, Since: f.since.UTC(), Prefix: next.Prefix}
	waiting := setOf(keysOf(next.Undelivered))
	isWaiting := func(r record) bool { return waiting[r.key] }
	var added []record
	switch {
	case d.p.Paging.Delta != "":
		// The runtime must not mistake a version that returns for its earlier delivery.
		u.Prefix = digest(next.Prefix, p.token)[:8] + ":"
		added = next.addChanges(p, d.limits.recent)
		isWaiting = func(r record) bool { return d.records[u.Prefix+r.key].key != "" }
	case d.p.Since.isSet():
		added = next.Window.add(f.withoutFresh(p))
	default:
		added = next.addPage(p, d.limits.recent)
	}
	added = slices.DeleteFunc(added, isWaiting)
	for _, r := range added {
		u.Keys = append(u.Keys, r.key)
	}
	if len(added) > 0 {
		next.Undelivered = append(slices.Clip(next.Undelivered), u)
	}
	if sorted := d.p.Since.isSet() && d.p.Paging.Resume; sorted {
		if err := next.slideWindow(f, p.records); err != nil {
			return 0, err
		}
	}
	switch tooLarge := next.isTooLarge(); {
	case tooLarge && d.p.Since.isSet():
		return 0, errWindowFull
	case tooLarge && len(waiting) == 0:
		return 0, fmt.Errorf("a page of %d records is too large for the stored position; ask for at most 5000 in url", len(p.records))
	case tooLarge, len(added) > 0 && len(waiting) >= d.limits.undelivered:
		d.untilPoll = min(len(waiting), d.limits.batch)
		return 0, errBacklog
	}
	d.position = next
	for _, r := range added {
		r.body.buffer.retain()
		d.records[u.Prefix+r.key] = r
	}
	return len(added), nil
}

func (d *feed) items() (items []sdk.Item) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, u := range d.position.Undelivered {
		for _, key := range u.Keys {
			if r, ok := d.records[u.Prefix+key]; ok {
				items = append(items, r.item(u.Prefix))
			}
		}
	}
	return items
}

func (d *feed) list(ctx context.Context, failure error) (items []sdk.Item, _ error) {
	d.mu.Lock()
	recovered := d.recovery.done()
	d.mu.Unlock()
	if !recovered {
		return nil, failure
	}
	// A poll may still be adding records. Taking the items first ensures that the save covers them.
	items = d.items()
	if err := d.store.save(ctx, &d.mu, &d.position); err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	items = slices.DeleteFunc(items, func(item sdk.Item) bool {
		_, unsettled := d.records[item.Key]
		return !unsettled
	})
	if errors.Is(failure, errBacklog) && d.env.PollEvery > 0 {
		d.env.Note(failure.Error())
		return items, nil
	}
	d.env.Note("")
	if failure != nil && len(items) > 0 { // the runtime repeats a scheduled poll that has failed
		return items, fmt.Errorf("%w: %w", sdk.ErrTruncatedInOrder, failure)
	}
	return items, failure
}

// Open implements [sdk.PolledSource].
func (d *feed) Open(_ context.Context, item sdk.Item) (*sdk.Content, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.records[item.Key].open()
}

// Settle implements [sdk.PolledSource].
func (d *feed) Settle(ctx context.Context, item sdk.Item) error {
	key := item.Key
	d.mu.Lock()
	d.position.settle(key)
	d.records[key].body.buffer.release()
	delete(d.records, key)
	d.untilPoll--
	due := d.untilPoll == 0
	d.mu.Unlock()
	if due {
		d.env.Changed()
	}
	return d.store.save(ctx, &d.mu, &d.position)
}

func (d *feed) release() {
	for _, r := range d.records {
		r.body.buffer.release()
	}
}
