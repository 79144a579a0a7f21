package view

import (
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/expect"
	"github.com/fairlead-io/fairlead/runtime/internal/propertyrole"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// markOverdueItems marks a location's overdue items. Items that the
// location's filters exclude count as overdue only if they are new, or if it has never accepted any item.
func markOverdueItems(st *api.LocationStatus, l config.ReceiveLocation, ports map[string]config.SendPort, taken bool, now time.Time) {
	for i := range st.Left {
		g := &st.Left[i]
		after := time.Duration(l.Attention)
		overdue := g.Late || isOverdue(g, st, l, ports, now) // the owner marks the items that are stuck
		ignored := g.Unwanted && g.Code != reasons.NewUnmatched && (taken || st.Received > 0)
		g.Late = after > 0 && overdue && !ignored
	}
}

// isOverdue reports whether items have waited for attention_after. Waits that the deployment asks for do
// not count: min_age, and the time outside a port's window.
func isOverdue(g *api.Left, st *api.LocationStatus, l config.ReceiveLocation, ports map[string]config.SendPort, now time.Time) bool {
	after := time.Duration(l.Attention)
	var awaited []string
	switch why := reasons.OfWait(g.Code, g.Subject, g.Reason); why.Code {
	case reasons.TooNew, reasons.Unstable: // an unstable file's time includes its wait for min_age
		after += propertyrole.MinAge(l.Endpoint)
	case reasons.Port, reasons.BehindPort:
		awaited = []string{why.Subject}
	case reasons.Turn, reasons.AtBroker, reasons.EarlierVersion:
		awaited = slices.AppendSeq(slices.Clone(l.To), maps.Keys(st.WaitingFor))
	}
	if len(awaited) == 0 {
		return now.Sub(g.Since) >= after
	}
	return slices.ContainsFunc(awaited, func(port string) bool { return wasOpenFor(ports[port], after, g.Since, now) })
}

// wasOpenFor reports whether a port's window was open for a total of d between two times.
func wasOpenFor(p config.SendPort, d time.Duration, from, until time.Time) bool {
	w, err := p.Hours()
	if err != nil || w == nil {
		return until.Sub(from) >= d
	}
	for d > 0 && from.Before(until) {
		open, change := w.At(from)
		if change.IsZero() || change.After(until) {
			change = until
		}
		if open {
			d -= change.Sub(from)
		}
		from = change
	}
	return d <= 0
}

// countUndelivered totals a location's undelivered items, except for those that its
// filters exclude.
func countUndelivered(st *api.LocationStatus) {
	st.Undelivered, st.UndeliveredSince = 0, nil
	for i := range st.Left {
		g := &st.Left[i]
		if g.Unwanted {
			continue
		}
		st.Undelivered += g.Count
		if st.UndeliveredSince == nil || g.Since.Before(*st.UndeliveredSince) {
			st.UndeliveredSince = &g.Since
		}
	}
}

// countBacklog completes a location's backlog, for both the status and the metrics.
func countBacklog(st *api.LocationStatus, tally ledger.Tally, now time.Time) {
	addBrokerBacklog(st, now)
	countUndelivered(st)
	// A location that is not receiving reports no backlog. The ledger knows its parked messages, but
	// may not know the ones in flight.
	if st.State == "stopped" || st.State == "outside-window" {
		st.Undelivered = max(st.Undelivered, st.InFlight, tally.Intended)
	}
}

// maxListingTime is the maximum duration of a listing. Adapters time out after five minutes.
const maxListingTime = 6 * time.Minute

// clearRecentListing clears ListingSince unless the listing is overdue.
func clearRecentListing(st *api.LocationStatus, l config.ReceiveLocation, now time.Time) {
	after := min(time.Duration(l.Attention), maxListingTime)
	if st.ListingSince != nil && (after <= 0 || now.Sub(*st.ListingSince) < after) {
		st.ListingSince = nil
	}
}

// checkExpectations compares a location's arrivals with its expectations.
func checkExpectations(expected []deployed.Expectation, known *pb.Expecting, now time.Time) (list []api.Expected) {
	for _, e := range expected {
		x := known.GetByText()[e.Text]
		if x == nil { // some nodes run a version that does not track expectations
			continue
		}
		c := expect.Count{
			Since: time.UnixMilli(x.GetSinceMs()), Start: time.UnixMilli(x.GetPeriodMs()), Items: int(x.GetCount()),
			Earlier: time.UnixMilli(x.GetEarlierMs()), EarlierItems: int(x.GetEarlierCount()),
		}
		out := api.Expected{Rule: e.Rule.String(), AtLeast: e.Rule.AtLeast()}
		if m := e.Rule.Judge(c, now); m != nil {
			out.Missing, out.Came, out.Due = true, m.Came, api.Time(m.Deadline)
		} else if p, _ := e.Rule.At(now); !p.Start.IsZero() {
			out.Due = api.Time(p.Deadline)
			if p.Start.Equal(c.Start) {
				out.Came = c.Items
			}
			// A rule does not apply to the period in which it was deployed.
			if out.Came < out.AtLeast && p.Start.Before(c.Since) {
				out.Came = 0
				out.Due = api.Time(e.Rule.Next(now).Deadline)
			}
		}
		list = append(list, out)
	}
	return list
}
