package view

import (
	"context"
	"errors"
	"iter"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

var _ api.DeliveryExporter = (*View)(nil)

// ExportDeliveries implements api.DeliveryExporter. It reads the journal, and fills that one's gaps from the history.
func (v *View) ExportDeliveries(ctx context.Context, f apitypes.DeliveryFilter, emit func(*apitypes.Delivery) error) error {
	x := v.items()
	if x.journal() == nil {
		return v.exportHistory(ctx, f, func(*apitypes.Delivery) (bool, error) { return true, nil }, emit)
	}
	messages := f.Messages()
	e := &journalExport{items: x, filter: f, selects: v.deliverySelector(f), renames: v.renames()}
	nextGap, stop := iter.Pull2(e.fromGaps(ctx, gapsFor(x.journal().Gaps(f.Since, f.Until), v.historyFacts(&messages))))
	defer stop()
	pending, err, _ := nextGap()
	emitGapsAfter := func(at time.Time) error {
		for err == nil && pending != nil && pending.At.After(at) {
			if err := emit(pending); err != nil {
				return err
			}
			pending, err, _ = nextGap()
		}
		return err
	}
	e.emit = func(d *apitypes.Delivery) error {
		if err := emitGapsAfter(d.At); err != nil {
			return err
		}
		return emit(d)
	}
	failure := e.run(ctx)
	if failure == nil {
		failure = emitGapsAfter(time.Time{})
	}
	if errors.Is(failure, journal.ErrUnreadable) {
		return api.Unavailable("%v", failure)
	}
	return failure
}

// deliverySelector returns the part of a filter that does not concern time.
func (v *View) deliverySelector(f apitypes.DeliveryFilter) func(*apitypes.Delivery) bool {
	var applications []string
	if f.Application != "" {
		applications = strings.Split(f.Application, ",")
	}
	location := v.renames().Follow(f.Location, time.Now())
	x := v.items()
	return func(d *apitypes.Delivery) bool {
		atPort := f.Port == "" || d.Port.HasName(f.Port) || d.Port.Port != "" && x.isSamePort(f.Port, d.Port.Port)
		return atPort && d.Message.Location != "" && selectsLocation(location, applications, d.Message.Location)
	}
}

var errExportStopped = errors.New("the export has stopped")

// fromGaps iterates over the deliveries that only the history has, latest first.
func (e *journalExport) fromGaps(ctx context.Context, gaps []journal.Gap) iter.Seq2[*apitypes.Delivery, error] {
	return func(yield func(*apitypes.Delivery, error) bool) {
		lacks := func(d *apitypes.Delivery) (bool, error) {
			if !e.isInGap(gaps, d) {
				return false, nil
			}
			has, err := e.has(ctx, d)
			return !has, err
		}
		emit := func(d *apitypes.Delivery) error {
			if !yield(d, nil) {
				return errExportStopped
			}
			return nil
		}
		for _, p := range historyPeriods(gaps, period{e.filter.Since, e.filter.Until}) {
			f := e.filter
			f.Since, f.Until = p.From, p.To
			if err := e.items.v.exportHistory(ctx, f, lacks, emit); err != nil {
				if !errors.Is(err, errExportStopped) {
					yield(nil, err)
				}
				return
			}
		}
	}
}

func (e *journalExport) isInGap(gaps []journal.Gap, d *apitypes.Delivery) bool {
	for _, g := range gaps {
		concerns := g.Location == "" || e.renames.Follow(g.Location, g.From) == d.Message.Location
		if concerns && g.Overlaps(d.At.Add(-journal.Slack), d.At.Add(journal.Slack)) {
			return true
		}
	}
	return false
}

// has reports whether the journal has a row for a delivery from the history.
func (e *journalExport) has(ctx context.Context, d *apitypes.Delivery) (bool, error) {
	const longestTakeover = time.Hour // a successor confirms the receipt that a failed owner has not committed
	q := journal.Query{Since: earliestRowOf(d.Message.ID), Until: d.At.Add(longestTakeover), Keys: []string{d.Message.ID}}
	for row, err := range e.items.journal().Latest(ctx, q) {
		if err != nil {
			return false, err
		}
		stored := row.GetDelivery()
		samePort := stored.GetPort() == "" || d.Port.Port == "" || stored.GetPort() == d.Port.Port
		sameCopy := row.At().Equal(d.At) || stored.GetReceipt().GetConfirms()
		if samePort && (d.Receipt == nil || sameCopy) {
			return true, nil
		}
	}
	return false, nil
}
