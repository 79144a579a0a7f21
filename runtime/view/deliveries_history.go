package view

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// exportHistory emits the history's deliveries that are wanted, latest first. The members of a batch count
// as the batch does.
//
// It reads the period in windows that each fit into one page. Every delivery has the time of one of its
// message's steps, so it belongs to exactly one window, and the export needs no memory of earlier ones.
func (v *View) exportHistory(ctx context.Context, f apitypes.DeliveryFilter, wanted func(*apitypes.Delivery) (bool, error), emit func(*apitypes.Delivery) error) error {
	filter := f.Messages()
	request := requestOf(&filter)
	request.Limit = exportPage
	if v.items().hasBatches() {
		request.Location = "" // another location delivers its messages' batches
	}
	selects := v.deliverySelector(f)
	emitSelected := func(d *apitypes.Delivery) error {
		if !selects(d) {
			return nil
		}
		return emit(d)
	}
	whole := period{From: time.Unix(0, request.GetSinceNs()), To: time.Now()}
	if !f.Until.IsZero() && f.Until.Before(whole.To) {
		whole.To = f.Until
	}
	for window := whole; window.To.After(whole.From); {
		request.SinceNs, request.UntilNs = window.From.UnixNano(), window.To.UnixNano()
		page, err := v.histories(ctx, request)
		if err = cmp.Or(err, page.unavailable()); err != nil {
			return err
		}
		if !page.Horizon.IsZero() {
			if window = narrowed(window, page.Records); window.To.Sub(window.From) <= 0 {
				return api.Unavailable("more than %d messages have a step at %s, so they cannot be exported", exportPage, formatTime(window.To))
			}
			continue
		}
		v.completePartial(ctx, page.Records)
		for _, d := range v.deliveriesIn(ctx, window, page.Records) {
			ok, err := wanted(&d.Delivery)
			if ok && err == nil {
				err = emitSelected(&d.Delivery)
			}
			if ok && err == nil && d.carriesBatch {
				err = v.eachMember(ctx, f, &d.Delivery, emitSelected)
			}
			if err != nil {
				return err
			}
		}
		window = nextWindow(window, len(page.Records), whole.From)
	}
	return ctx.Err()
}

func (x *items) hasBatches() (found bool) {
	x.v.cfg.Ledger.View(func(s *pb.State) {
		for _, r := range s.GetRecords() {
			found = found || strings.HasSuffix(r.GetLocation(), batchconfig.LocationSuffix)
		}
	})
	return found
}

// eachMember emits a delivery for each member of a batch. It has the batch's time, destination and answer,
// and the member's own checksum.
func (v *View) eachMember(ctx context.Context, f apitypes.DeliveryFilter, batch *apitypes.Delivery, emit func(*apitypes.Delivery) error) error {
	carrier := batch.Message
	port := strings.TrimSuffix(carrier.Location, batchconfig.LocationSuffix)
	if f.Port != "" && !v.items().isSamePort(f.Port, port) {
		return nil
	}
	members := api.MessageFilter{Text: carrier.Batch, Application: f.Application, Location: f.Location, Until: batch.At.Add(time.Minute)}
	return v.ExportMessages(ctx, members, func(m *api.Message) error {
		for _, p := range m.Ports {
			if p.BatchMessage != carrier.ID || len(p.Receipts) == 0 {
				continue
			}
			d := &apitypes.Delivery{At: batch.At, Message: m, Port: p}
			if batch.Receipt != nil {
				d.Receipt = new(*batch.Receipt)
				d.Receipt.Parts = p.Receipts[0].Parts
			}
			if err := emit(d); err != nil {
				return err
			}
		}
		return nil
	})
}

// narrowed returns the later part of a window that has too many records. some are the latest of them.
func narrowed(window period, some []tracking.Record) period {
	var times []time.Time
	for i := range some {
		for _, step := range slices.Backward(some[i].Steps) {
			if step.At.Before(window.To) {
				times = append(times, step.At)
				break
			}
		}
	}
	slices.SortFunc(times, func(a, b time.Time) int { return b.Compare(a) })
	from := window.From.Add((window.To.Sub(window.From) + 1) / 2)
	if n := min(len(times), exportPage) * 3 / 4; n > 0 && times[n].After(from) {
		from = times[n]
	}
	return period{From: from, To: window.To}
}

// nextWindow returns the window before one that had the given number of records, sized to fill most of a page.
func nextWindow(window period, records int, earliest time.Time) period {
	const maxGrowth = 16
	growth := min(float64(exportPage)*3/4/float64(max(records, 1)), maxGrowth)
	length := max(float64(window.To.Sub(window.From))*growth, 1)
	if length >= float64(window.From.Sub(earliest)) {
		return period{From: earliest, To: window.From}
	}
	return period{From: window.From.Add(-time.Duration(length)), To: window.From}
}

// exportRow is a delivery. One row of a batch's message stands for its members too.
type exportRow struct {
	apitypes.Delivery
	carriesBatch bool
}

// deliveriesIn returns the deliveries of the records within a window, latest first.
func (v *View) deliveriesIn(ctx context.Context, window period, records []tracking.Record) (all []exportRow) {
	messages := v.items().messagesOf(ctx, &api.MessageFilter{}, records)
	for i := range messages {
		m := &messages[i]
		summarize(m)
		deliveries := outcome.Deliveries(m, lastChange(&records[i]))
		carrier := max(slices.IndexFunc(deliveries, func(d apitypes.Delivery) bool { return d.Receipt != nil }), 0)
		for n, d := range deliveries {
			if !d.At.Before(window.From) && d.At.Before(window.To) {
				all = append(all, exportRow{d, m.Batch != "" && n == carrier})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b exportRow) int { return b.At.Compare(a.At) })
	return all
}
