// Package delivery sends messages to the send ports of a cluster, whichever node runs them.
package delivery

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	// sendLimit is the timeout for one delivery attempt, regardless of the adapter's own timeouts.
	sendLimit = time.Hour
	// capabilitiesWithin is the timeout for asking another node what a port supports, and
	// capabilitiesFor is how long the response is cached.
	capabilitiesWithin = 5 * time.Second
	capabilitiesFor    = time.Second
)

// Sender delivers a node's messages. Safe for concurrent use.
type Sender struct {
	// Node is this node's name, and Ports are the ports that run here.
	Node     string
	Ports    *exchange.Ports
	Ledger   *ledger.Ledger
	Deployed *deployed.Cache
	Peers    *peers.Peers
	// Spool buffers large content from other nodes until it is sent to Ports.
	Spool *exchange.Spool

	remote atomic.Pointer[sync.Map] // a pointer, so that Sender stays comparable
	nodes  atomic.Pointer[portNodes]
}

// remotePorts maps port names to their *remoteCapabilities.
func (s *Sender) remotePorts() *sync.Map {
	if s.remote.Load() == nil {
		s.remote.CompareAndSwap(nil, &sync.Map{})
	}
	return s.remote.Load()
}

var _ exchange.BatchCaller = (*Sender)(nil)

// CallBatch implements exchange.BatchCaller.
func (s *Sender) CallBatch(ctx context.Context, t ownership.Tenure, batch []exchange.Request) []exchange.Result {
	return exchange.CallEach(batch, func(r exchange.Request) (exchange.Reply, error) { return s.Call(ctx, t, r) })
}

// Call passes one request to the node that runs its port.
func (s *Sender) Call(ctx context.Context, t ownership.Tenure, r exchange.Request) (exchange.Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, sendLimit)
	defer cancel()
	where, err := s.nodeOf(r.Port)
	if err != nil && (r.Receipt != "" || r.Op == exchange.OpUnmark) {
		where, err = s.lastNodeOf(r.Port), nil // a removed port finishes its staged messages
	}
	if err != nil {
		return exchange.Reply{}, err
	}
	if where == s.Node {
		return s.Ports.Call(ctx, r)
	}
	client, err := s.Peers.Client(where)
	if err != nil {
		return exchange.Reply{}, exchange.Unreachable("send port %s: %v", r.Port, err)
	}
	return exchange.CallRemote(ctx, client, t, r)
}

// remoteCapabilities is another node's cached response about a port.
type remoteCapabilities struct {
	mu   sync.Mutex // held during the request, so that waiting messages share the response
	node string
	at   time.Time
	can  exchange.Capabilities
}

// Capabilities implements exchange.BatchCaller. A stale result is safe: a port that cannot stage
// rejects the request, and a one-step send is recorded as such.
func (s *Sender) Capabilities(ctx context.Context, port string) exchange.Capabilities {
	where, err := s.nodeOf(port)
	if err != nil {
		return exchange.Capabilities{}
	}
	if where == s.Node {
		return s.Ports.Capabilities(port)
	}
	entry, _ := s.remotePorts().LoadOrStore(port, &remoteCapabilities{})
	last := entry.(*remoteCapabilities)
	asked := time.Now()
	last.mu.Lock()
	defer last.mu.Unlock()
	if last.node == where && (last.at.After(asked) || last.can.Running && time.Since(last.at) < capabilitiesFor) {
		return last.can
	}
	last.node, last.can = where, s.askCapabilities(ctx, where, port)
	last.at = time.Now()
	return last.can
}

// lastNodeOf returns the node that was last known to run a port.
func (s *Sender) lastNodeOf(port string) string {
	entry, ok := s.remotePorts().Load(port)
	if !ok || s.Ports.Capabilities(port).Running {
		return s.Node
	}
	last := entry.(*remoteCapabilities)
	last.mu.Lock()
	defer last.mu.Unlock()
	return cmp.Or(last.node, s.Node)
}

func (s *Sender) askCapabilities(ctx context.Context, node, port string) exchange.Capabilities {
	client, err := s.Peers.Client(node)
	if err != nil {
		return exchange.Capabilities{}
	}
	ctx, cancel := context.WithTimeout(ctx, capabilitiesWithin)
	defer cancel()
	reply, _ := client.Follows(ctx, &peerpb.FollowsRequest{Port: port}) // no response counts as not running
	return exchange.Capabilities{
		Running: reply.GetRunning(), Follows: reply.GetFollows(), Stages: reply.GetStages(),
		SharesMarkers: reply.GetSharesMarkers(), StagesAhead: reply.GetStagesAhead(), ChecksConnection: reply.GetChecksConnection(),
	}
}

// findNode returns the node that runs the port: the owner of the port's host, or this node if
// the host runs everywhere.
func (s *Sender) findNode(port string) (where string, err error) {
	s.Deployed.View(func(state *pb.State) {
		d := s.Deployed.Of(state)
		if d == nil {
			err = exchange.Unreachable("send port %s: nothing is deployed", port)
			return
		}
		p, ok := d.SendPorts[port]
		h := d.Hosts[p.Host]
		switch {
		case !ok:
			err = exchange.Unreachable("send port %s is not deployed", port)
		case !h.Clustered:
			where, err = s.nodeWithAdapter(state, port, p.Adapter, s.Deployed.Now(state).Paths[p.Host], d.DependenciesOf(p.Host))
		default:
			g := state.GetGroups()[d.GroupOf(p.Host)]
			if where = g.GetOwner(); where == "" {
				err = exchange.Unreachable("send port %s: no node owns host %s: %s", port, p.Host, g.GetReason())
			}
		}
	})
	return where, err
}

// nodeWithAdapter returns a member that has the adapter, can use the host's paths and has no failed
// dependency, preferring this node.
func (s *Sender) nodeWithAdapter(state *pb.State, port, adapter string, paths []config.PathProperty, dependencies []config.HostDependency) (string, error) {
	sessions := planning.NewestSessions(state)
	pinned := s.Deployed.Now(state).PinsOf(port)[adapter].SHA256
	var blocked error
	for _, name := range append([]string{s.Node}, slices.Sorted(maps.Keys(sessions))...) {
		a := ledger.AdapterOn(sessions[name], adapter, pinned)
		offers := a != nil && planning.PathsFit(state, a.GetOs(), paths)
		if !offers || sessions[name].GetRole() == "witness" {
			continue
		}
		why := planning.FailedDependency(sessions[name].GetDependencies(), dependencies)
		if why == "" {
			return name, nil
		}
		blocked = exchange.Unreachable("send port %s: no member can run it: on %s, %s", port, name, why)
	}
	if blocked != nil {
		return "", blocked
	}
	if len(pinned) > 0 {
		return s.Node, nil // the port may still be running here with its previous binary
	}
	return "", exchange.Unreachable("send port %s: no member has adapter %s and an operating system that fits the port's paths", port, adapter)
}

// Serve receives a message from another node and sends it to a port here.
func (s *Sender) Serve(stream peerpb.Peer_DeliverServer) error {
	return s.Ports.Serve(stream, s.Spool, s.admit)
}

// admit rejects requests from an epoch that this node knows is over. Fencing at commit time is
// what guarantees safety; this check only stops a stale owner's send earlier.
func (s *Sender) admit(h *peerpb.DeliverRequest_Head) error {
	var err error
	s.Ledger.View(func(state *pb.State) {
		if g := state.GetGroups()[h.GetGroup()]; g.GetEpoch() > h.GetEpoch() {
			err = exchange.Unreachable("group %s is at epoch %d on this node, but the message was sent under epoch %d", h.GetGroup(), g.GetEpoch(), h.GetEpoch())
		}
		if session := state.GetSessions()[h.GetIncarnation()]; h.GetGroup() == ownership.Local && session.GetExpired() {
			err = exchange.Unreachable("the message was sent by %s, whose session has ended", session.GetNode())
		}
	})
	return err
}
