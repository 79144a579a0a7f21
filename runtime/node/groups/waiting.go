package groups

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// waitingEvery is how often waiting items are recorded in the ledger, and waitingWithin is
	// the commit timeout.
	waitingEvery  = 10 * time.Second
	waitingWithin = 5 * time.Second
)

// reportWaiting records the oldest items at this node's sources in the ledger, once they have
// waited for half of attention_after. That preserves their age across a change of owner.
func (gs *Groups) reportWaiting(ctx context.Context) {
	pause.Every(ctx, waitingEvery, func() {
		waiting := gs.waiting()
		if len(waiting) == 0 {
			return
		}
		within, cancel := context.WithTimeout(ctx, waitingWithin)
		err := gs.cfg.Peers.Propose(within, &pb.Command{Kind: &pb.Command_Arrived{Arrived: &pb.Arrived{Waiting: waiting}}})
		cancel()
		if err != nil {
			gs.cfg.Log.Debug("cannot record waiting items yet", "error", err)
		}
	})
}

// waiting returns the waiting items that differ from what the ledger has.
func (gs *Groups) waiting() (news []*pb.Waiting) {
	newest := gs.cfg.Deployed.Newest()
	if newest == nil {
		return nil
	}
	found := map[string][]*pb.WaitingItem{}
	for _, g := range gs.list() {
		if g.draining.Load() {
			continue
		}
		for _, l := range g.runningLocations() {
			if l.Record != "" && !l.Shared { // the nodes would overwrite each other's reports
				found[l.Record] = waitingAt(g.exchange, l.Name, newest.Deployment.ReceiveLocations[l.Name])
			}
		}
	}
	gs.cfg.Ledger.View(func(s *pb.State) {
		for _, record := range slices.Sorted(maps.Keys(found)) {
			r := s.GetRecords()[record]
			same := slices.EqualFunc(r.GetWaiting(), found[record], func(a, b *pb.WaitingItem) bool {
				return a.GetKey() == b.GetKey() && a.GetSinceMs() == b.GetSinceMs()
			})
			if r != nil && !same {
				news = append(news, &pb.Waiting{Record: record, Items: found[record]})
			}
		}
	})
	return news
}

func waitingAt(e *exchange.Exchange, location string, l config.ReceiveLocation) (items []*pb.WaitingItem) {
	after := time.Duration(l.Attention)
	if after <= 0 {
		return nil
	}
	for _, w := range e.Waiting(location, time.Now().Add(-after/2)) {
		items = append(items, &pb.WaitingItem{Key: w.Key, SinceMs: w.Since.UnixMilli()})
	}
	return items
}
