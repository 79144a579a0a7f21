package view

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// journalExport is a running export of the journal's rows. It looks only backward from a row, so the
// export of a past period never changes.
type journalExport struct {
	items   *items
	filter  apitypes.DeliveryFilter
	selects func(*apitypes.Delivery) bool
	renames ledger.Renames
	emit    func(*apitypes.Delivery) error
	// page has the deliveries that wait for their details from the history.
	page []journalRow
}

type journalRow struct {
	*apitypes.Delivery
	stored *journalpb.Delivery
}

func (e *journalExport) run(ctx context.Context) error {
	for row, err := range e.items.journal().Latest(ctx, journal.Query{Since: e.filter.Since, Until: e.filter.Until}) {
		if err != nil {
			return err
		}
		if row.GetDelivery() == nil {
			continue
		}
		if err := e.addRow(ctx, row); err != nil {
			return err
		}
	}
	return e.flush(ctx)
}

func (e *journalExport) addRow(ctx context.Context, row journal.Stored) error {
	if repeats, err := e.onlyConfirms(ctx, row); repeats || err != nil {
		return err
	}
	if row.GetDelivery().GetJoinedBatch() != "" {
		return e.addLateMember(ctx, row)
	}
	r := e.rowOf(row)
	if err := cmp.Or(e.markRepeat(ctx, r), e.describe(ctx, r)); err != nil {
		return err
	}
	if err := e.add(ctx, r); err != nil || r.stored.GetCarriedBatch() == "" {
		return err
	}
	return e.addMembers(ctx, row)
}

func (e *journalExport) rowOf(row journal.Stored) journalRow {
	d := outcome.DeliveryOf(row.Record)
	d.Message.Location = e.renames.Follow(d.Message.Location, d.At)
	if d.Port.Port != "" {
		d.Port.RenamedTo = e.items.currentName(d.Port.Port)
	}
	return journalRow{d, row.GetDelivery()}
}

// earlier returns the first row with a key, going back from a row, that matches. It may return nil.
func (e *journalExport) earlier(ctx context.Context, q journal.Query, matches func(journal.Stored) bool) (*journal.Stored, error) {
	for row, err := range e.items.journal().Latest(ctx, q) {
		if err != nil || matches(row) {
			return &row, err
		}
	}
	return nil, nil
}

func (e *journalExport) onlyConfirms(ctx context.Context, row journal.Stored) (bool, error) {
	d := row.GetDelivery()
	if !d.GetReceipt().GetConfirms() {
		return false, nil
	}
	q := journal.Query{Since: earliestRowOf(d.GetMessage()), Until: row.At(), Keys: []string{d.GetMessage()}}
	found, err := e.earlier(ctx, q, func(other journal.Stored) bool { return outcome.OnlyConfirms(d, other.GetDelivery()) })
	return found != nil, err
}

// markRepeat covers a receipt for an earlier attempt, whose owner failed. That attempt may itself have been a repeat.
func (e *journalExport) markRepeat(ctx context.Context, r journalRow) error {
	if !r.stored.GetReceipt().GetConfirms() || r.Receipt.Repeat {
		return nil
	}
	q := journal.Query{Since: earliestRowOf(r.Message.ID), Until: r.At, Keys: []string{journal.DuplicatesOf + r.Message.ID}}
	found, err := e.earlier(ctx, q, func(journal.Stored) bool { return true })
	r.Receipt.Repeat = found != nil
	return err
}

// describe adds the name and the checksum to the row of an operator's decision.
func (e *journalExport) describe(ctx context.Context, r journalRow) error {
	if r.stored.GetReceived() != nil {
		return nil
	}
	q := journal.Query{Since: earliestRowOf(r.Message.ID), Until: r.At.Add(journal.Slack), Keys: []string{journal.SuspensionsOf + r.Message.ID}}
	found, err := e.earlier(ctx, q, func(journal.Stored) bool { return true })
	if found != nil && err == nil {
		location := r.Message.Location
		r.Message = outcome.MessageOf(found.GetSuspended())
		r.Message.Location = location
	}
	return err
}

// decidingRow returns the row that decides a batch's outcome before a time, or nil, and its carrier.
func (e *journalExport) decidingRow(ctx context.Context, batch string, until time.Time) (*journalpb.Record, outcome.Carrier, error) {
	q := journal.Query{Since: batchconfig.OpenedAt(batch).Add(-journal.Slack), Until: until, Keys: []string{journal.CarriersOf + batch}}
	var rows outcome.BatchRows
	for row, err := range e.items.journal().Latest(ctx, q) {
		if err != nil {
			return nil, outcome.Carrier{}, err
		}
		rows.Add(row.Record)
	}
	deciding, carrier := rows.Deciding()
	return deciding, carrier, nil
}

// addMembers adds a delivery for each member of the batch that a row delivers or gives up.
func (e *journalExport) addMembers(ctx context.Context, row journal.Stored) error {
	batch := row.GetDelivery().GetCarriedBatch()
	deciding, carrier, err := e.decidingRow(ctx, batch, row.At().Add(1))
	if err != nil || deciding == nil || deciding.GetAtNs() != row.GetAtNs() {
		return err
	}
	opened := batchconfig.OpenedAt(batch).Add(-journal.Slack)
	seen := map[string]bool{} // a successor may have added a member again
	q := journal.Query{Since: opened, Until: row.At().Add(journal.Slack), Keys: []string{journal.MembersOf + batch}}
	for member, err := range e.items.journal().Latest(ctx, q) {
		if id := member.GetDelivery().GetMessage(); err == nil && !seen[id] {
			seen[id] = true
			r := e.rowOf(member)
			outcome.JoinBatch(r.Delivery, batch, deciding, carrier)
			err = e.add(ctx, r)
		}
		if err != nil {
			return err
		}
	}
	if len(e.items.journal().Gaps(opened, row.At())) == 0 {
		return nil
	}
	return e.items.v.eachMember(ctx, e.filter, e.rowOf(row).Delivery, func(d *apitypes.Delivery) error {
		if seen[d.Message.ID] {
			return nil
		}
		return e.add(ctx, journalRow{Delivery: d})
	})
}

// addLateMember adds a member that was committed only long after its batch was delivered, as after an
// outage. Any other is added with its batch.
func (e *journalExport) addLateMember(ctx context.Context, member journal.Stored) error {
	d := member.GetDelivery()
	until := member.At().Add(-journal.Slack)
	if until.UnixMilli() < d.GetReceivedMs() || until.Before(batchconfig.OpenedAt(d.GetJoinedBatch())) {
		return nil
	}
	deciding, carrier, err := e.decidingRow(ctx, d.GetJoinedBatch(), until.Add(1))
	if deciding == nil || err != nil {
		return err
	}
	r := e.rowOf(member)
	outcome.JoinBatch(r.Delivery, d.GetJoinedBatch(), deciding, carrier)
	r.At = member.At()
	return e.add(ctx, r)
}

func (e *journalExport) add(ctx context.Context, r journalRow) error {
	if e.selects(r.Delivery) || r.isSplit() { // its ports are not known yet
		e.page = append(e.page, r)
	}
	if len(e.page) < describeBatchSize {
		return nil
	}
	return e.flush(ctx)
}

// isSplit reports whether the row ends a split message before all of its parts are finished.
func (r journalRow) isSplit() bool { return r.stored.GetParts() > 0 && r.stored.GetPartOf() == "" }

// needsHistory reports whether the row may have an error, a reason or a sender's receipt, which the
// journal does not store.
func (r journalRow) needsHistory() bool {
	return r.stored != nil && (r.stored.GetReceipt() == nil || r.stored.GetHasSender())
}

func (e *journalExport) flush(ctx context.Context) error {
	messages := e.messagesOfPage(ctx)
	for _, r := range e.page {
		for _, d := range r.withDetails(messages[r.Message.ID]) {
			if !e.selects(d) {
				continue
			}
			if err := e.emit(d); err != nil {
				return err
			}
		}
	}
	e.page = e.page[:0]
	return ctx.Err()
}

// messagesOfPage looks up the messages of the rows that need details from the history, by ID.
func (e *journalExport) messagesOfPage(ctx context.Context) map[string]*api.Message {
	var records []tracking.Record
	split := map[string]bool{}
	for _, r := range e.page {
		if _, listed := split[r.Message.ID]; r.needsHistory() && !listed {
			records = append(records, tracking.Record{Message: r.Message.ID})
			split[r.Message.ID] = r.isSplit()
		}
	}
	e.items.v.completePartial(ctx, records)
	records = slices.DeleteFunc(records, func(r tracking.Record) bool { return len(r.Steps) == 0 && !split[r.Message] })
	byID := map[string]*api.Message{}
	for _, m := range e.items.messagesOf(ctx, &api.MessageFilter{}, records) {
		byID[m.ID] = &m
	}
	return byID
}

// withDetails returns the deliveries that a row stands for. m may be nil.
func (r journalRow) withDetails(m *api.Message) (all []*apitypes.Delivery) {
	if m == nil {
		return []*apitypes.Delivery{r.Delivery}
	}
	if r.isSplit() {
		summarize(m)
		if m.Parts == nil {
			m.Parts = r.Message.Parts
		}
		for _, d := range outcome.Deliveries(m, r.At) {
			d.By = r.By
			all = append(all, &d)
		}
		return all
	}
	r.Message.Reason = m.Reason
	r.Message.Attempts = m.Attempts
	r.Message.SenderReceipt = m.SenderReceipt
	if r.Message.Parts == nil { // an earlier release has suspended it
		r.Message.Name = m.Name
		r.Message.Parts = m.Parts
	}
	for _, p := range m.Ports {
		if p.Port == r.Port.Port && p.Outcome == r.Port.Outcome && r.Receipt == nil && p.Detail != "" {
			r.Port.Detail = p.Detail
		}
	}
	return []*apitypes.Delivery{r.Delivery}
}
