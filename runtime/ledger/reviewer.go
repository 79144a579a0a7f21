package ledger

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// maxLag is how many entries a follower may be behind and still count as caught up.
	maxLag = 64
	// reviewEvery is how often the leader reviews its voters.
	reviewEvery = time.Second
	// maxReviewGap is the longest normal time between two reviews. After a longer gap, this
	// process must have been suspended, and its observations of its peers are stale.
	maxReviewGap = 10 * reviewEvery
)

// KeepVoters manages cluster membership while this node is the leader, until ctx is done. It
// adds, promotes and removes servers, assigns a new cluster its ID, and raises the state machine
// version once that is due. Every node runs KeepVoters. peers returns the nodes known
// through gossip.
func (l *Ledger) KeepVoters(ctx context.Context, peers func() []Peer) {
	changes, stop := l.LeaderChanges()
	defer stop()
	tick := time.NewTicker(reviewEvery)
	defer tick.Stop()
	r := newReviewer(l)
	for {
		select {
		case <-ctx.Done():
			return
		case <-changes:
			if l.Leading() {
				r.found(ctx) // immediately, because a new cluster's handlers wait for the ID
			}
		case <-tick.C:
			l.persistClusterID()
			if !l.Leading() {
				r.reset()
				continue
			}
			if l.fitness.busy.Load() {
				continue // a review would demote the voter that transferVote has just added
			}
			r.review(ctx, peers())
		}
	}
}

// reviewer holds the leader's observations between reviews of its servers. They are reset when
// leadership ends, so that a new leader measures durations from its own election.
type reviewer struct {
	*Ledger
	now    func() time.Time
	logged map[string]string    // last logged error by node
	gone   map[string]time.Time // since when each server has been unreachable
	left   map[string]time.Time // since when each server's node has been marked as left
	even   time.Time            // since when the number of voters has been even
	last   time.Time            // time of the previous review
}

func newReviewer(l *Ledger) *reviewer {
	r := &reviewer{Ledger: l, now: time.Now, logged: map[string]string{}}
	r.reset()
	return r
}

func (r *reviewer) reset() {
	r.gone = map[string]time.Time{}
	r.left = map[string]time.Time{}
	r.even = time.Time{}
	r.last = time.Time{}
}

// review observes the servers once and makes the resulting changes.
func (r *reviewer) review(ctx context.Context, peers []Peer) {
	r.found(ctx)
	r.reportForeignNodes(peers)
	servers, err := r.Servers()
	if err != nil {
		r.log.Debug("cannot review the ledger's voters", "error", err)
		return
	}
	for _, c := range nextChanges(r.observe(servers, peers)) {
		log := r.log.With("node", c.server.Node, "change", c.kind, "reason", c.reason, "address", c.server.Address)
		if err := r.change(ctx, c); err != nil {
			if ctx.Err() == nil && r.logged[c.server.Node] != err.Error() {
				r.logged[c.server.Node] = err.Error()
				log.Warn("cannot change ledger membership; retrying", "error", err)
			}
			continue
		}
		delete(r.logged, c.server.Node)
		log.Info("ledger membership changed")
	}
	r.upgrade(ctx)
}

// observe updates the observations and returns the input for the next decision.
func (r *reviewer) observe(servers []Server, peers []Peer) voterView {
	now := r.now()
	if !r.last.IsZero() && now.Sub(r.last) > maxReviewGap {
		r.reset()
	}
	r.last = now
	s := voterView{
		self: string(r.self()), cluster: r.ClusterID(), servers: servers, peers: peers,
		live: r.live(servers), ready: r.ready(servers),
		gone: map[string]time.Duration{}, left: map[string]time.Duration{}, times: r.cfg.Voters.withDefaults(),
		removed: map[string]bool{},
	}
	r.View(func(state *pb.State) {
		for name, n := range state.GetNodes() {
			s.removed[name] = n.GetOrder() == pb.SetNode_REMOVE
		}
	})
	seen := map[string]Peer{}
	for _, p := range peers {
		seen[p.id()] = p
	}
	voters := 0
	for _, srv := range servers {
		id := string(srv.id())
		s.gone[id] = since(r.gone, id, now, !s.live[id] && !seen[id].Alive)
		s.left[id] = since(r.left, id, now, seen[id].Left)
		if srv.Voter {
			voters++
		}
	}
	if voters%2 == 1 {
		r.even = time.Time{}
	} else if r.even.IsZero() {
		r.even = now
	}
	if !r.even.IsZero() {
		s.even = now.Sub(r.even)
	}
	for _, memory := range []map[string]time.Time{r.gone, r.left} {
		maps.DeleteFunc(memory, func(id string, _ time.Time) bool {
			return !slices.ContainsFunc(servers, func(srv Server) bool { return string(srv.id()) == id })
		})
	}
	return s
}

// since returns how long a condition has held continuously.
func since(memory map[string]time.Time, id string, now time.Time, holds bool) time.Duration {
	if !holds {
		delete(memory, id)
		return 0
	}
	if _, ok := memory[id]; !ok {
		memory[id] = now
	}
	return now.Sub(memory[id])
}

// live reports, by server ID, whether each server responds to this leader. The leader itself is
// always live.
func (l *Ledger) live(servers []Server) map[string]bool {
	live := map[string]bool{}
	for _, s := range servers {
		live[string(s.id())] = s.id() == l.self() || l.contacts.Reachable(s.id())
	}
	return live
}

// ready reports, by server ID, whether each follower has been caught up for long enough to vote.
func (l *Ledger) ready(servers []Server) map[string]bool {
	committed := l.raft.CommitIndex()
	steadyFor := l.cfg.Voters.withDefaults().Steady
	ready := map[string]bool{}
	for _, s := range servers {
		steady, last := l.contacts.Steady(s.id())
		ready[string(s.id())] = steady >= steadyFor && last+maxLag >= committed
	}
	return ready
}

func (l *Ledger) change(ctx context.Context, c change) error {
	switch {
	case c.kind == remove:
		return l.remove(ctx, c.server)
	case c.kind == demote:
		return l.demote(ctx, c.server)
	case c.kind == promote || c.server.Voter:
		return l.AddVoter(ctx, c.server)
	}
	return l.AddNonvoter(ctx, c.server)
}

// reportForeignNodes logs each node of another cluster once.
func (r *reviewer) reportForeignNodes(peers []Peer) {
	s := voterView{cluster: r.ClusterID()}
	for _, p := range peers {
		key := "cluster of " + p.Node
		if !s.foreign(p) || r.logged[key] == p.ClusterID {
			continue
		}
		r.logged[key] = p.ClusterID
		r.log.Error("not adding a node that belongs to another cluster with the same name: compare `fairlead status` on both nodes, then stop the cluster that is not in use or change its cluster.name",
			"node", p.Node, "its_cluster", p.ClusterID, "this_cluster", s.cluster)
	}
}

// HistoryDays is the default of history.max_age in the clusters that this release creates.
const HistoryDays = 90

// found assigns a new cluster its ID.
func (r *reviewer) found(ctx context.Context) {
	if r.ClusterID() != "" {
		return
	}
	id, err := uuid.NewRandom()
	if err == nil {
		err = r.submit(ctx, &pb.Command{Kind: &pb.Command_Found{Found: &pb.Found{ClusterId: id.String(), HistoryDays: HistoryDays}}})
	}
	if err != nil {
		r.log.Debug("the cluster has no ID yet", "error", err)
	}
	r.persistClusterID()
}

// upgrade raises the state machine's version once that is due.
func (r *reviewer) upgrade(ctx context.Context) {
	version, due := r.PendingUpgrade()
	if version == 0 || r.now().Before(due) {
		return
	}
	command, err := r.UpgradeCommand(version)
	if err == nil {
		err = r.submit(ctx, command)
	}
	if err != nil {
		r.log.Debug("ledger not upgraded yet", "version", version, "error", err)
		return
	}
	r.log.Info("ledger upgraded; nodes that do not support this version can no longer join", "version", version)
}

func (r *reviewer) submit(ctx context.Context, c *pb.Command) error {
	c.AtMs = time.Now().UnixMilli() // wall time, for display only
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	_, err := r.Apply(ctx, c)
	return err
}

// nextVoter returns the server that should take over the vote of a leader that is the only
// voter: the most up-to-date reachable server. ok is false if there are other voters or no such
// server.
func (l *Ledger) nextVoter() (next Server, ok bool) {
	servers, err := l.Servers()
	if err != nil {
		return next, false
	}
	var best uint64
	for _, s := range servers {
		_, last := l.contacts.Steady(s.id())
		bestSoFar := !ok || last > best
		switch {
		case s.id() == l.self():
		case s.Voter:
			return Server{}, false
		case l.contacts.Reachable(s.id()) && bestSoFar:
			next = s
			best = last
			ok = true
		}
	}
	return next, ok
}
