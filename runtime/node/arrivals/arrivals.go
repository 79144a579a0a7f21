// Package arrivals counts the items that match a deployment's expect rules, and records the
// counts in the ledger so that the next owner can continue from them.
package arrivals

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/expect"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
)

// Config configures a node's Arrivals.
type Config struct {
	Ledger   *ledger.Ledger
	Deployed *deployed.Cache
	Peers    *peers.Peers
}

// Arrivals counts arrivals on one node. Safe for concurrent use.
type Arrivals struct {
	cfg  Config
	wake chan struct{} // capacity 1

	mu sync.Mutex
	// taken is the set of locations whose first item is already recorded or queued.
	taken       map[string]bool
	ignoresCase map[string]bool // by location
	// counts holds the arrivals by location and rule text. waiting holds those not recorded in
	// the ledger yet.
	counts  map[[2]string]*periodCount
	waiting map[[2]string]*pb.Arrival
}

// periodCount is the number of arrivals in one period.
type periodCount struct {
	period  expect.Period
	checked time.Time
	items   int64
}

// periodFor is how long a computed period is cached, to avoid calendar arithmetic for every item.
const periodFor = time.Second

// New returns an Arrivals. Call Run to record its counts.
func New(cfg Config) *Arrivals {
	return &Arrivals{
		cfg: cfg, wake: make(chan struct{}, 1), taken: map[string]bool{}, ignoresCase: map[string]bool{},
		counts: map[[2]string]*periodCount{}, waiting: map[[2]string]*pb.Arrival{},
	}
}

// Note counts an item that is new to the ledger. It does not block.
func (a *Arrivals) Note(location, name string) {
	now := time.Now()
	newest := a.cfg.Deployed.Newest()
	if newest == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	news := a.firstLocked(location)
	for _, e := range newest.Expected()[location] {
		counts := e.Rule.Counts(name) || a.ignoresCase[location] && e.Rule.CountsIgnoringCase(name)
		if counts && a.countLocked(location, e, now) {
			news = true
		}
	}
	if news {
		select {
		case a.wake <- struct{}{}:
		default:
		}
	}
}

// SetIgnoreCase sets whether a location's expectations match names in any case.
func (a *Arrivals) SetIgnoreCase(location string, ignore bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ignoresCase[location] = ignore
}

// firstLocked records that a location has received an item, and reports whether it is the first.
func (a *Arrivals) firstLocked(location string) bool {
	if a.taken[location] {
		return false
	}
	a.taken[location] = true
	a.waiting[[2]string{location, ""}] = &pb.Arrival{Location: location}
	return true
}

// countLocked counts one item and reports whether the ledger needs an update. It needs none once
// the expected number has been reached.
func (a *Arrivals) countLocked(location string, e deployed.Expectation, now time.Time) bool {
	at := [2]string{location, e.Text}
	c := a.counts[at]
	if c == nil {
		c = &periodCount{}
		a.counts[at] = c
	}
	if now.Sub(c.checked).Abs() >= periodFor {
		c.checked = now
		if p, _ := e.Rule.At(now); !p.Start.Equal(c.period.Start) {
			c.period, c.items = p, 0
		}
	}
	if c.period.Start.IsZero() || c.items >= int64(e.Rule.AtLeast()) {
		return false
	}
	c.items++
	a.waiting[at] = &pb.Arrival{Location: location, Expectation: e.Text, PeriodMs: c.period.Start.UnixMilli(), Count: c.items}
	return true
}

// Begin reloads a location's counts when this node becomes its owner, since other owners may
// have counted items in the meantime.
func (a *Arrivals) Begin(location string) {
	known := map[string]*pb.Expected{}
	taken := false
	a.cfg.Ledger.View(func(s *pb.State) {
		taken = s.GetRecords()[ledger.RecordOf(s, location)].GetTakenMs() != 0
		for text, e := range s.GetExpecting()[location].GetByText() {
			known[text] = &pb.Expected{PeriodMs: e.GetPeriodMs(), Count: e.GetCount()}
		}
	})
	a.mu.Lock()
	defer a.mu.Unlock()
	a.taken[location] = taken
	for at := range a.counts {
		if at[0] == location {
			delete(a.counts, at)
		}
	}
	for text, e := range known {
		a.counts[[2]string{location, text}] = &periodCount{period: expect.Period{Start: time.UnixMilli(e.PeriodMs)}, items: e.Count}
	}
}

const (
	// reportWithin is the commit timeout, and reportAgain is the delay before a retry.
	reportWithin = 10 * time.Second
	reportAgain  = time.Second
)

// Run records the counts in the ledger until ctx is done.
func (a *Arrivals) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-a.wake:
		}
		for !a.report(ctx) {
			if !pause.For(ctx, reportAgain) {
				return
			}
		}
	}
}

// report commits the pending arrivals. It returns false if they must be retried.
func (a *Arrivals) report(ctx context.Context) bool {
	a.mu.Lock()
	batch := a.waiting
	a.waiting = map[[2]string]*pb.Arrival{}
	a.mu.Unlock()
	c := &pb.Arrived{}
	a.cfg.Ledger.View(func(s *pb.State) {
		for at, x := range batch {
			if at[1] == "" {
				x = &pb.Arrival{Record: ledger.RecordOf(s, at[0])}
			}
			c.Arrivals = append(c.Arrivals, x)
		}
	})
	if len(c.Arrivals) == 0 {
		return true
	}
	slices.SortFunc(c.Arrivals, func(a, b *pb.Arrival) int {
		return cmp.Or(cmp.Compare(a.Location, b.Location), cmp.Compare(a.Expectation, b.Expectation), cmp.Compare(a.Record, b.Record))
	})
	ctx, cancel := context.WithTimeout(ctx, reportWithin)
	defer cancel()
	if err := a.cfg.Peers.Propose(ctx, &pb.Command{Kind: &pb.Command_Arrived{Arrived: c}}); err == nil {
		return true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for at, x := range batch {
		if a.waiting[at] == nil {
			a.waiting[at] = x
		}
	}
	return false
}
