package view

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

var _ api.DeliveryExporter = (*View)(nil)

// ExportDeliveries implements api.DeliveryExporter. It reads the period in windows that each fit into one
// page. Every delivery has the time of one of its message's steps, so it belongs to exactly one window, and
// the export needs no memory of earlier ones.
func (v *View) ExportDeliveries(ctx context.Context, f apitypes.DeliveryFilter, emit func(*apitypes.Delivery) error) error {
	filter := f.Messages()
	request := requestOf(&filter)
	request.Limit = exportPage
	ports := v.namesOfPort(f.Port)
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
		for _, d := range v.deliveriesIn(ctx, window, &filter, page.Records) {
			if f.Port != "" && !slices.Contains(ports, d.Port.Port) {
				continue
			}
			if err := emit(&d); err != nil {
				return err
			}
		}
		window = nextWindow(window, len(page.Records), whole.From)
	}
	return ctx.Err()
}

// namesOfPort returns a port's name, and those of the removed ports of its application that had its destination.
func (v *View) namesOfPort(port string) (names []string) {
	v.cfg.Ledger.View(func(s *pb.State) {
		names = ledger.PortsOf(s).DestinationsWhere(func(name string) bool { return name == port })[port].Renamed
	})
	names = slices.DeleteFunc(names, func(name string) bool { return appname.Of(name) != appname.Of(port) })
	return append(names, port)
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

// deliveriesIn returns the deliveries of the records within a window, latest first.
func (v *View) deliveriesIn(ctx context.Context, window period, f *api.MessageFilter, records []tracking.Record) (all []apitypes.Delivery) {
	var applications []string
	if f.Application != "" {
		applications = strings.Split(f.Application, ",")
	}
	renames := v.renames()
	location := f.Location
	if isFormerName(location, renames) {
		location = "" // the nodes have matched it
	}
	messages := v.items().messagesOf(ctx, f, records)
	for i := range messages {
		m := &messages[i]
		if m.Location == "" || !selectsLocation(location, applications, m.Location) {
			continue
		}
		summarize(m)
		for _, d := range deliveriesOf(m, lastChange(&records[i])) {
			if !d.At.Before(window.From) && d.At.Before(window.To) {
				all = append(all, d)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b apitypes.Delivery) int { return b.At.Compare(a.At) })
	return all
}

// deliveriesOf returns a delivery for each receipt of a message, and one at the given time for each port
// that has none. The parts of a split message have their own, so it appears only if they fall short.
func deliveriesOf(m *api.Message, last time.Time) (all []apitypes.Delivery) {
	if m.Split && m.Outcome == apitypes.OutcomeDelivered {
		return nil
	}
	for _, p := range m.Ports {
		for i := range p.Receipts {
			all = append(all, apitypes.Delivery{At: p.Receipts[i].At, Message: m, Port: p, Receipt: &p.Receipts[i]})
		}
		if len(p.Receipts) == 0 && (!m.Split || p.Outcome != apitypes.OutcomeDelivered) {
			all = append(all, apitypes.Delivery{At: last, Message: m, Port: p})
		}
	}
	if len(all) == 0 {
		all = append(all, apitypes.Delivery{At: last, Message: m, Port: apitypes.PortOutcome{Outcome: m.Outcome}})
	}
	return all
}
