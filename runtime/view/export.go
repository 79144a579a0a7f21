package view

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/historypages"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// exportPage is the number of records that an export requests from each node at a time.
const exportPage = 2000

var _ api.MessageExporter = (*View)(nil)

// ExportMessages implements api.MessageExporter. It emits the stored messages, the ledger's, and then the
// history's from the latest arrival to the earliest.
func (v *View) ExportMessages(ctx context.Context, f api.MessageFilter, emit func(*api.Message) error) error {
	return v.EachMessage(ctx, f, func(m *api.Message) error {
		summarize(m)
		return emit(m)
	})
}

// EachMessage is like ExportMessages, but keeps the messages' properties.
func (v *View) EachMessage(ctx context.Context, f api.MessageFilter, emit func(*api.Message) error) error {
	matcher, err := f.Matcher()
	if err != nil {
		return err
	}
	e := export{v: v, matcher: matcher, emit: emit, seen: map[string]bool{}}
	if _, err := v.items().eachStoredMatch(ctx, matcher.Filter, 0, func(m *api.Message) (bool, error) { return true, e.offer(m, true) }); err != nil {
		return err
	}
	if err := e.fromLedger(ctx); err != nil || !matcher.Filter.History {
		return err
	}
	return e.fromHistory(ctx)
}

// export is a running ExportMessages.
type export struct {
	v       *View
	matcher *api.MessageMatcher
	emit    func(*api.Message) error
	// seen has only the emitted messages that could come up again: those in a store or the ledger, with a
	// notice, or that arrived more than once.
	seen map[string]bool
}

// offer emits a message if it matches the filter.
func (e *export) offer(m *api.Message, mayRecur bool) error {
	if ok, err := e.matcher.Matches(m); !ok || err != nil {
		return err
	}
	return e.emitOnce(m, mayRecur)
}

func (e *export) emitOnce(m *api.Message, mayRecur bool) error {
	if e.seen[m.ID] {
		return nil
	}
	if mayRecur {
		e.seen[m.ID] = true
	}
	return e.emit(m)
}

func (e *export) fromLedger(ctx context.Context) error {
	x, f := e.v.items(), &e.matcher.Filter
	var batch []api.Message
	flush := func() error {
		err := e.v.describeIf(ctx, batch, func(m *api.Message) bool { return isUnnamed(m) || m.Received == nil && m.ID != "" })
		x.addLedgerOutcomes(ctx, batch)
		for i := 0; i < len(batch) && err == nil; i++ {
			err = e.offer(&batch[i], true)
		}
		batch = batch[:0]
		return err
	}
	candidates, _ := x.candidates(f)
	for i := range candidates {
		if outside(f, i.SinceMs) || x.skips(f, i) {
			continue
		}
		if batch = append(batch, x.message(i)); len(batch) < describeBatchSize {
			continue
		}
		if err := flush(); err != nil {
			return err
		}
	}
	return flush()
}

func (e *export) fromHistory(ctx context.Context) error {
	r := requestOf(&e.matcher.Filter)
	r.ByArrival, r.Limit = true, exportPage
	inHistory, err := newHistoryMatcher(e.matcher.Filter, e.v.renames())
	if err != nil {
		return err
	}
	for q := historypages.QueryOf(r); ; {
		page, err := e.v.wholeHistories(ctx, r)
		if err = cmp.Or(err, page.unavailable()); err != nil {
			return err
		}
		// Records at the horizon are left to the next page, unless it would be the same page.
		next := page.Horizon.Add(time.Nanosecond)
		if next.UnixNano() == r.GetUntilNs() {
			next = page.Horizon
		}
		records := slices.DeleteFunc(page.Records, func(r tracking.Record) bool { return q.Position(&r).Before(next) })
		slices.SortStableFunc(records, func(a, b tracking.Record) int { return q.Position(&b).Compare(q.Position(&a)) })
		for i, m := range e.v.items().messagesOf(ctx, &e.matcher.Filter, records) {
			ok, err := inHistory.matches(m, &records[i])
			if ok {
				err = e.emitOnce(&m, records[i].MayRecur() || len(m.Notices) > 0)
			}
			if err != nil {
				return err
			}
		}
		if page.Horizon.IsZero() {
			return e.fromNotices(ctx)
		}
		r.UntilNs = next.UnixNano()
	}
}

// fromNotices emits the messages that are known only from a notice in the ledger.
func (e *export) fromNotices(ctx context.Context) error {
	x := e.v.items()
	for _, m := range x.messagesOf(ctx, &e.matcher.Filter, x.noticedOnly(nil)) {
		if err := e.offer(&m, false); err != nil {
			return err
		}
	}
	return nil
}
