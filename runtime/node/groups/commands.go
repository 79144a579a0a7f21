package groups

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/starts"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// commandMarks holds the indexes of the latest relevant events. A group compares them to detect
// new operator commands.
type commandMarks struct {
	event, items uint64
	// reset is the index of the group's latest reset.
	reset uint64
}

func commandMarksOf(s *pb.State, group string) commandMarks {
	o := commandMarks{event: ledger.LastEvent(s)}
	for _, e := range slices.Backward(s.GetEvents()) {
		if e.GetKind() == "group-reset" && e.GetGroup() == group {
			o.reset = e.GetIndex()
			break
		}
	}
	// Find the latest command about items. The owner makes all other fate changes itself.
	for _, e := range slices.Backward(s.GetItemEvents()) {
		if e.GetKind() == "items-resumed" || e.GetKind() == "items-discarded" {
			o.items = e.GetIndex()
			break
		}
	}
	return o
}

// startCommands runs followCommands until stop is called.
func (g *group) startCommands(locations []exchange.Location) (stop func()) {
	if g.tenure.Group == ownership.Local && len(locations) == 0 {
		return func() {}
	}
	ctx, cancel := context.WithCancel(g.ctx)
	var following sync.WaitGroup
	following.Go(func() { g.followCommands(ctx, locations) })
	return func() { cancel(); following.Wait() }
}

// followCommands passes operator commands to the exchange, along with the time since which each
// location has had its current settings, until ctx is done.
func (g *group) followCommands(ctx context.Context, locations []exchange.Location) {
	changes, stop := g.cfg.Ledger.Changes()
	defer stop()
	var known commandMarks
	for {
		stopped, since := map[string]bool{}, map[string]time.Time{}
		held := map[string]*pb.Hold{}
		doubtUntil := map[string]int64{}
		var now commandMarks
		var startedPorts []string
		g.cfg.Ledger.View(func(s *pb.State) {
			now = commandMarksOf(s, g.tenure.Group)
			if known.event != 0 && !isAffected(s, g.tenure.Group, known.event) {
				known.event = now.event
			}
			if now == known {
				return
			}
			if known.event != 0 {
				startedPorts = starts.Ports(s, known.event)
			}
			for _, l := range locations {
				stopped[l.Name] = planning.EndpointStopped(s, l.Name, true)
				held[l.Name] = s.GetHeld()[cmp.Or(l.Record, l.Name)]
				doubtUntil[l.Name] = s.GetRecords()[cmp.Or(l.Record, l.Name)].GetDoubtUntilMs()
				if r := planning.RecordOf(s, l.Name); r.Key == l.Record { // otherwise the location is about to restart
					since[l.Name] = r.Since
				}
			}
		})
		if now != known {
			if known.event != 0 && now.reset != known.reset {
				for _, h := range g.runningHandlers() {
					h.Retry()
				}
			}
			known = now
			for name, is := range stopped {
				g.exchange.SetStopped(name, is)
			}
			for name, h := range held {
				g.exchange.SetDoubtUntil(name, timeOrZero(doubtUntil[name]))
				g.exchange.SetRestored(name, ledger.HeldText(name, h))
			}
			for _, l := range locations {
				done := func(ctx context.Context, notSkipped string) { g.endHold(ctx, cmp.Or(l.Record, l.Name), notSkipped) }
				switch h := held[l.Name]; {
				case h.GetStart(): // a hold that waits for an operator has a deadline of 0, so nothing is skipped
					g.exchange.Skip(l.Name, time.UnixMilli(h.GetSkipUntilMs()), done)
				case h.GetDelivered():
					g.exchange.Adopt(l.Name, func(ctx context.Context) { done(ctx, "") })
				}
			}
			for name, since := range since {
				g.exchange.SetLookingSince(name, since)
			}
			for _, name := range startedPorts {
				g.exchange.PortStarted(name)
			}
			g.exchange.Refresh()
		}
		select {
		case <-changes:
		case <-ctx.Done():
			return
		}
	}
}
