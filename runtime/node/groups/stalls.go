package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/reach"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	// stallEvery is how often a group's endpoints are checked for stalls.
	stallEvery = 5 * time.Second
	// storeStallAfter is how long a location's store may be unavailable. It allows for a queue server's restart.
	storeStallAfter = time.Minute
	// reachWithin is the timeout for asking a node whether it can reach a partner.
	reachWithin = 20 * time.Second
	// connectGrace extends the drain of a group that follows a partner. Behind a firewall that drops packets,
	// a send is nearly always waiting for its connection, and killing it would leave the message in doubt.
	connectGrace = 2 * time.Minute
)

// watchStalls fails the group over if a stalled endpoint would work on another node.
func (g *group) watchStalls() {
	for pause.For(g.planning, stallEvery) {
		if why := g.stuckListing(); why != "" && g.failOver(why) {
			return
		}
		move := g.search.Next(g.planning, g.situation(), time.Now())
		if move == nil || g.planning.Err() != nil {
			continue
		}
		if _, still := g.downEndpoints()[move.For]; !still {
			continue // it recovered during the probes
		}
		g.cfg.Succession.Direct(g.tenure.Group, move.Reason, move.To)
		// A call on a hung mount does not time out, so a longer drain would not help.
		g.followsPartner.Store(g.mountProblemsOf(g.tenure.Group)[move.For] == "")
		if g.failOver(move.Reason) {
			return
		}
		g.followsPartner.Store(false)
	}
}

// stuckListing describes a location whose adapter hangs in a listing, or returns "". If its mount has
// failed, the search decides instead, because the mount may hang on every node.
func (g *group) stuckListing() string {
	mounts := g.mountProblemsOf(g.tenure.Group)
	for _, h := range g.runningHandlers() {
		for _, s := range h.Stalled(time.Now()) {
			if s.Polling && mounts[reach.Endpoint{Name: s.Location, Receive: true}] == "" {
				return fmt.Sprintf("host %s: location %s has been stuck in a listing since %s", h.id.host, s.Location, s.Since.UTC().Format(time.RFC3339))
			}
		}
	}
	return ""
}

func (g *group) situation() reach.Situation {
	in := reach.Situation{Down: g.downEndpoints()}
	if len(in.Down) == 0 {
		return in
	}
	name := g.tenure.Group
	g.cfg.Deployed.View(func(s *pb.State) { in.Endpoints = reach.EndpointsOf(s, g.cfg.Deployed.Of(s), name) })
	in.Candidates = g.cfg.Succession.Candidates(name)
	in.AtLimit = g.cfg.Succession.AfterFailure(name) == ""
	return in
}

// downEndpoints returns the last error of each endpoint that has been disconnected for a minute, or whose
// mount has failed.
func (g *group) downEndpoints() map[reach.Endpoint]string {
	down := g.downStores(time.Now())
	for _, h := range g.runningHandlers() {
		for _, s := range h.Stalled(time.Now()) {
			if !s.Polling && !s.LoginPaused { // another node would repeat the refused login, and might lock the account
				down[reach.Endpoint{Name: s.Location, Receive: true}] = s.Error
			}
		}
	}
	for port, text := range g.cfg.Ports.Stalled(time.Now()) {
		if g.hasPort(port) || g.exchange.IsPortDown(port) {
			down[reach.Endpoint{Name: port}] = text
		}
	}
	maps.Copy(down, g.mountProblemsOf(g.tenure.Group))
	return down
}

// downStores returns the locations with keep: cluster that have been unable to store content for a minute.
// Their adapters are paused, and so report no failure.
func (g *group) downStores(now time.Time) map[reach.Endpoint]string {
	g.mu.Lock()
	locations := maps.Clone(g.locations)
	g.mu.Unlock()
	down := map[reach.Endpoint]string{}
	for name, l := range locations {
		if l.store == nil {
			continue
		}
		switch why := l.store.Ready(cmp.Or(l.Record, name)); {
		case why == "", why == kept.StillLoading: // another node would have to start over
			l.storeDownSince = time.Time{}
		case l.storeDownSince.IsZero():
			l.storeDownSince = now
		case now.Sub(l.storeDownSince) >= storeStallAfter:
			down[reach.Endpoint{Name: name, Receive: true}] = why
		}
	}
	return down
}

// hasPort reports whether a port belongs to one of the group's hosts.
func (g *group) hasPort(port string) bool {
	host := g.cfg.Deployed.Newest().Deployment.SendPorts[port].Host
	return slices.ContainsFunc(g.runningHandlers(), func(h *runningHandler) bool { return h.id.host == host })
}

// probe implements reach.Probe.
func (gs *Groups) probe(ctx context.Context, node string, e reach.Endpoint) error {
	ctx, cancel := context.WithTimeout(ctx, reachWithin)
	defer cancel()
	if node == gs.cfg.Node {
		return gs.Probe(ctx, e.Name, e.Receive)
	}
	client, err := gs.cfg.Peers.Client(node)
	if err != nil {
		return reach.ErrNoAnswer
	}
	request := &peerpb.ReachRequest{Port: e.Name}
	if e.Receive {
		request = &peerpb.ReachRequest{Endpoint: e.Name}
	}
	reply, err := client.Reach(ctx, request)
	switch {
	case err != nil:
		return reach.ErrNoAnswer
	case !reply.GetReachable():
		return errors.New(reply.GetText())
	}
	return nil
}

// Probe returns nil if this node can reach an endpoint's server, or the share that its directory is on.
func (gs *Groups) Probe(ctx context.Context, name string, receive bool) error {
	err := gs.cfg.Launcher.Probe(ctx, name, receive)
	if err != nil && !errors.Is(err, processes.ErrNoAddress) {
		return err
	}
	if applies, mountErr := gs.mounts.Probe(ctx, reach.Endpoint{Name: name, Receive: receive}); applies {
		return mountErr
	}
	return err
}

// UnreachablePartner describes a failed mount of a group, or a partner that its owner can reach and this
// node cannot. Otherwise it returns "".
func (gs *Groups) UnreachablePartner(group string) string {
	return cmp.Or(gs.mountProblemsOf(group).first(), gs.standby.Problem(group))
}
