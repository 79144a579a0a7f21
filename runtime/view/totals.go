package view

import (
	"context"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// Totals has the cluster's message counts, which survive deployments, takeovers and restarts.
type Totals interface {
	// Sync copies the latest counts from the other nodes.
	Sync(ctx context.Context)
	// Totals returns the counts by location and by port.
	Totals() (received, sent map[string]uint64)
}

// reportsAndTotals fetches the reports and brings the totals up to date, concurrently.
func (v *View) reportsAndTotals(ctx context.Context) (all map[string]Report, failed map[string]error) {
	if v.cfg.Totals != nil {
		ctx, cancel := context.WithTimeout(ctx, reportTimeout)
		defer cancel()
		var syncing sync.WaitGroup
		defer syncing.Wait()
		syncing.Go(func() { v.cfg.Totals.Sync(ctx) })
	}
	return v.reports(ctx)
}

// setTotals replaces the counts in the reports, which restart with each exchange, with the
// cluster's totals.
func (v *View) setTotals(s *api.Status) {
	if v.cfg.Totals == nil {
		return
	}
	received, sent := v.cfg.Totals.Totals()
	for i := range s.ReceiveLocations {
		s.ReceiveLocations[i].Received = received[s.ReceiveLocations[i].Name]
	}
	for i := range s.SendPorts {
		s.SendPorts[i].Sent = sent[s.SendPorts[i].Name]
	}
}

// latest returns when each location and port last had a message, if that is known.
func (v *View) latest() (received, sent map[string]time.Time) {
	if v.cfg.Latest == nil {
		return nil, nil
	}
	return v.cfg.Latest()
}
