// Package queues runs a node's queue server, and finds the other queue servers of the cluster.
package queues

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Config configures a node's Queues.
type Config struct {
	File *config.Node
	// Disk identifies the storage that holds the node's queues.
	Disk string
	// LedgerDisk is for a server that is enabled later; see [Disk].
	LedgerDisk string
	Ledger     *ledger.Ledger
	Deployed   *deployed.Cache
	Peers      *peers.Peers
	Membership *membership.Membership
	Adapters   *adapters.Binaries
	// Copies, if not nil, saves a copy of the queue server's program.
	Copies *bincopy.Store
	Log    *slog.Logger
}

// Queues manages one node's queue server and its view of the others. Safe for concurrent use.
type Queues struct {
	cfg      Config
	server   atomic.Pointer[queueserver.Server] // nil if this node has none
	updates  chan sectionUpdate
	misfit   atomic.Pointer[string] // why the cluster's settings do not apply here
	caughtUp atomic.Bool            // see admittedTokens
	// repairObstacle is the last reason why a damaged store was not replaced.
	repairObstacle atomic.Pointer[error]
}

// New returns a Queues. Start runs its server.
func New(cfg Config) *Queues {
	q := &Queues{cfg: cfg, updates: make(chan sectionUpdate, 1)}
	q.server.Store(q.newServer(cfg.File, cfg.Disk))
	return q
}

// newServer returns nil if the server is not enabled.
func (q *Queues) newServer(f *config.Node, disk string) *queueserver.Server {
	if !f.QueueServer.Enabled {
		return nil
	}
	return queueserver.New(queueserver.Config{
		Node: f.Node.Name, Disk: disk, Cluster: f.Cluster.Name, Dirs: f.Node.AdapterDirs, Copies: q.cfg.Copies,
		Dir: dirOf(f), Listen: f.QueueServer.Listen, Servers: f.QueueServer.Servers,
		MaxBytes: f.QueueServer.MaxBytes, Secret: serversSecret(f), FastElections: f.KnownProfile() != "wan",
		CAFile: f.TLS.CA, CertFile: f.TLS.Cert, KeyFile: f.TLS.Key,
		ClientListen: clientAddress(f.QueueServer), Tokens: q.admittedTokens, Import: q.importState,
		Peers: q.peers, Members: q.members, Witnesses: q.witnesses, Revoked: q.revoked,
		Log: q.cfg.Log.With("component", "queue server"),
	})
}

// serversSecret returns the secret that the queue servers share in addition to their CA: the
// gossip key. With a built-in CA there is none, because the key can be rotated while servers
// run, which would lock out a server that starts afterward. The certificates are sufficient
// proof in that case.
func serversSecret(f *config.Node) []byte {
	if f.TLS.CA == authority.FilesIn(f.Node.DataDir).CA() {
		return nil
	}
	return []byte(f.Cluster.GossipKey.Reveal())
}

// Address returns the queue server's address for gossip, or "" if the server is disabled.
func Address(s config.QueueServerSection) string {
	if !s.Enabled {
		return ""
	}
	return s.Listen
}

func dirOf(f *config.Node) string { return string(queueserver.StorageIn(f.Node.DataDir)) }

// Disk returns the ID of the storage that holds a node's queues, or "" if the server is disabled.
func Disk(f *config.Node, ledgerDisk string) (string, error) {
	if !f.QueueServer.Enabled {
		return "", nil
	}
	return queueserver.DiskID(dirOf(f), ledgerDisk)
}

func (q *Queues) peers() (all []queueserver.Peer) {
	for _, m := range q.cfg.Membership.Members() {
		if m.QueueAddress != "" && m.State != membership.Left {
			all = append(all, queueserver.Peer{Name: serverOf(m), Address: m.QueueAddress, Alive: m.State == membership.Alive})
		}
	}
	return all
}

func (q *Queues) witnesses() (servers []string) {
	for _, m := range q.cfg.Membership.Members() {
		if m.Role == "witness" {
			servers = append(servers, serverOf(m))
		}
	}
	slices.Sort(servers)
	return servers
}

// revoked returns when each removed node was removed.
func (q *Queues) revoked() map[string]time.Time {
	all := map[string]time.Time{}
	q.cfg.Ledger.View(func(s *pb.State) {
		for node, ms := range s.GetRevokedMs() {
			all[node] = time.UnixMilli(ms)
		}
	})
	return all
}

func serverOf(m membership.Member) string {
	return queueserver.ServerName(m.Name, cmp.Or(m.QueueDisk, m.Disk))
}

// members returns the server names of the cluster's nodes, or nil if they are not all known.
func (q *Queues) members() []string {
	if q.cfg.Ledger.Leader() == "" {
		return nil
	}
	servers, err := q.cfg.Ledger.Servers()
	if err != nil {
		return nil
	}
	return serverNames(servers, q.cfg.Membership.Member)
}

// serverNames returns nil if gossip has not seen one of the nodes, as after a power failure. Only
// gossip knows a node's queue disk, and a server that is not in the list is removed from the queues.
func serverNames(servers []ledger.Server, member func(node string) (membership.Member, bool)) []string {
	var names []string
	for _, s := range servers {
		m, seen := member(s.Node)
		if !seen {
			return nil
		}
		names = append(names, queueserver.ServerName(s.Node, cmp.Or(m.QueueDisk, s.Disk)))
	}
	slices.Sort(names)
	return names
}

// Env lets adapters find the queue server, including one that is enabled after they start.
func (q *Queues) Env() []string {
	server := queueserver.New(queueserver.Config{Dir: dirOf(q.cfg.File)})
	return []string{protocol.QueueServerEnv + "=" + server.AccessFile()}
}

// Status returns the server's state, or nil if there is no server.
func (q *Queues) Status() *api.QueueServer {
	if why := q.misfit.Load(); why != nil && *why != "" && q.server.Load() == nil {
		return &api.QueueServer{State: "failed", Reason: *why}
	}
	server := q.server.Load()
	if server == nil {
		return nil
	}
	st := server.Status()
	out := &api.QueueServer{State: st.State, Reason: st.Reason, Messages: st.Messages, Bytes: st.Bytes, MaxBytes: st.MaxBytes}
	out.Queues, out.ClientAddress, out.ClientProblem = describeQueues(st.Queues, q.usage, time.Now()), st.ClientAddress, st.ClientProblem
	out.Servers = st.Servers
	out.RebuiltFrom, out.RebuiltAt = q.rebuiltFrom()
	q.describeDamage(st, out)
	resets := q.resets(st.Resets)
	for _, name := range slices.Sorted(maps.Keys(resets)) {
		out.Resets = append(out.Resets, api.QueueReset{Queue: name, Detected: resets[name]})
	}
	return out
}

// HasServer reports whether this node has a queue server, whatever its state.
func (q *Queues) HasServer() bool { return q.server.Load() != nil }

// Runs reports whether the server runs, and describes its state.
func (q *Queues) Runs() (runs bool, state string) {
	server := q.server.Load()
	if server == nil {
		return false, "this node has no queue server"
	}
	st := server.Status()
	return st.State == "running", "queue server: " + st.Reason
}

// Access returns the address and credentials for local clients of the server.
func (q *Queues) Access() (protocol.QueueAccess, error) {
	server := q.server.Load()
	if server == nil {
		return protocol.QueueAccess{}, errors.New("this node has no queue server")
	}
	return server.Access()
}

// Problem explains why the server is not running, or returns "" if it is.
func (q *Queues) Problem() string {
	if runs, state := q.Runs(); !runs {
		return state
	}
	return ""
}

// User returns a part of the deployment that needs a queue server, or "". d may be nil.
func (q *Queues) User(d *config.Deployment) string {
	if d == nil {
		return ""
	}
	needs := q.needs(d)
	if len(needs) == 0 {
		return ""
	}
	return needs[slices.Sorted(maps.Keys(needs))[0]]
}

// needs returns, for each host that needs a queue server, one endpoint and the setting that
// requires it.
func (q *Queues) needs(d *config.Deployment) map[string]string {
	needs := map[string]string{}
	binaries := q.cfg.Adapters.With(d.Adapters)
	note := func(host, name, adapter string, receive bool, endpoint map[string]any) {
		binary, err := binaries.Lookup(adapter)
		if err == nil && binary.UsesQueueServer(receive, endpoint) {
			needs[host] = fmt.Sprintf("%s: broker: %q", name, protocol.EmbeddedQueue)
		}
	}
	for name, l := range d.ReceiveLocations {
		note(l.Host, "receive_locations."+name, l.Adapter, true, l.Endpoint)
		if l.Keep == config.KeepCluster {
			needs[l.Host] = "receive_locations." + name + ": keep: " + l.Keep
		}
	}
	for name, p := range d.SendPorts {
		note(p.Host, "send_ports."+name, p.Adapter, false, p.Endpoint)
		if p.Batch.Store != "" {
			needs[p.Host] = "send_ports." + name + ": batch"
		}
	}
	return needs
}

// Check rejects a deployment whose endpoints need queue servers that do not exist, or that
// abandons batches.
func (q *Queues) Check(d *config.Deployment) error {
	needs := q.needs(d)
	var problems []string
	for _, host := range slices.Sorted(maps.Keys(needs)) {
		if lacking := q.lacking(d.Hosts[host].PossibleOwners); len(lacking) > 0 {
			problems = append(problems, fmt.Sprintf("%s needs a queue server on every node that may run host %s, and there is none on %s: run `fairlead cluster set queue_server.enabled=true`, or leave the node out of possible_owners",
				needs[host], host, strings.Join(lacking, ", ")))
		}
	}
	if len(problems) == 0 {
		return q.checkBatches(d)
	}
	return api.InvalidOf(len(problems), problems...)
}

// lacking returns the live possible owners that have no queue server.
func (q *Queues) lacking(possible []string) (names []string) {
	for _, m := range q.cfg.Membership.Members() {
		if m.State == membership.Alive && m.Role != "witness" && m.QueueAddress == "" && (len(possible) == 0 || slices.Contains(possible, m.Name)) {
			names = append(names, m.Name)
		}
	}
	return names
}
