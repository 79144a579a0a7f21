// Package duplicates finds running clusters that have the same origin as this node's, because one was
// restored or recovered from the other.
//
// It only reports them. A node cannot tell a replacement from a test, so stopping could stop
// production. A node without a quorum runs no hosts in any case.
package duplicates

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/view"
)

const (
	// searchEvery is the interval between searches, and the timeout for each request.
	searchEvery = 5 * time.Second
	// strandedAfter is the number of searches without a leader after which a node logs how to join a
	// copy. A restart or an election takes less time.
	strandedAfter = 4
)

// Finder finds the duplicates of one node's cluster. Safe for concurrent use.
type Finder struct {
	Ledger     *ledger.Ledger
	Membership *membership.Membership
	// Founders is cluster.founders.
	Founders []string
	// Ask returns the report of the node at a cluster address.
	Ask func(ctx context.Context, address string) (view.Report, error)
	Log *slog.Logger
}

// Running returns the nodes of duplicate clusters that respond.
func (f *Finder) Running() (nodes []alerts.DuplicateNode) {
	mine := f.Ledger.ClusterID()
	for _, m := range f.Membership.Foreign() {
		if m.State == membership.Alive && f.isDuplicate(m.ClusterID) {
			nodes = append(nodes, alerts.DuplicateNode{
				Name: m.Name, Address: m.ClusterAddress, Cluster: m.ClusterID, Original: ledger.Succeeds(mine, m.ClusterID),
			})
		}
	}
	return nodes
}

func (f *Finder) isDuplicate(cluster string) bool {
	mine := f.Ledger.ClusterID()
	return cluster != mine && ledger.SameOrigin(cluster, mine)
}

// Run searches until ctx is done. Gossip alone is not enough: a cluster that misses none of its own
// nodes contacts only cluster.join, and a node forgets the other cluster when it restarts.
func (f *Finder) Run(ctx context.Context) {
	stranded := 0
	for pause.For(ctx, searchEvery) {
		var requests sync.WaitGroup
		for _, address := range f.candidates() {
			requests.Go(func() { f.contact(ctx, address) })
		}
		requests.Wait()

		copies := slices.DeleteFunc(f.Running(), func(n alerts.DuplicateNode) bool { return n.Original })
		if len(copies) == 0 || f.Ledger.Leader() != "" {
			stranded = 0
			continue
		}
		stranded++
		if stranded == strandedAfter {
			f.Log.Error("this node has no quorum, and a restored or recovered copy of its cluster is running. If the copy is a test or a mistake, stop it and keep this ledger. "+
				"Only if the copy is now in production, join it: stop this node, run `mv raft raft.lost` in its data directory, and start it again",
				"copy", copies[0].Cluster, "address", copies[0].Address)
		}
	}
}

// candidates returns the cluster addresses at which a duplicate may be running.
func (f *Finder) candidates() (addresses []string) {
	if ledger.WasRecovered(f.Ledger.ClusterID()) {
		addresses = slices.Clone(f.Founders)
	}
	for _, m := range f.Membership.Foreign() {
		addresses = append(addresses, m.ClusterAddress)
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// contact makes this node and a duplicate's node known to each other. It skips a node that reports no
// cluster, because an empty one would join this cluster.
func (f *Finder) contact(ctx context.Context, address string) {
	ctx, cancel := context.WithTimeout(ctx, searchEvery)
	defer cancel()
	report, err := f.Ask(ctx, address)
	if err != nil || !f.isDuplicate(report.ClusterID) {
		return
	}
	if err := f.Membership.Contact(report.GossipAddress); err != nil {
		f.Log.Debug("cannot gossip with a node of a duplicate cluster", "address", report.GossipAddress, "error", err)
	}
}
