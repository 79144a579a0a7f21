// Package queues runs a node's queue server, and finds the other queue servers of the cluster.
package queues

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/sorted"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Config configures a node's Queues.
type Config struct {
	File *config.Node
	// Disk names the disk that holds the node's queues.
	Disk       string
	Ledger     *ledger.Ledger
	Membership *membership.Membership
	Adapters   *adapters.Binaries
	Log        *slog.Logger
}

// Queues are the queue servers of the cluster, as one node needs them. Safe for concurrent use.
type Queues struct {
	cfg    Config
	server *queueserver.Server // nil: this node has none
}

// New returns the queues of a node. Run starts its server.
func New(cfg Config) *Queues {
	q, f := &Queues{cfg: cfg}, cfg.File
	if f.QueueServer.Enabled {
		q.server = queueserver.New(queueserver.Config{
			Node: f.Node.Name, Disk: cfg.Disk, Cluster: f.Cluster.Name, Dirs: f.Node.AdapterDirs,
			Dir: dirOf(f), Listen: f.QueueServer.Listen, Servers: f.QueueServer.Servers,
			MaxBytes: f.QueueServer.MaxBytes, Secret: serversSecret(f),
			CAFile: f.TLS.CA, CertFile: f.TLS.Cert, KeyFile: f.TLS.Key,
			Peers: q.peers, Members: q.members, Revoked: q.revoked, Log: cfg.Log.With("component", "queue server"),
		})
	}
	return q
}

// serversSecret is what the queue servers share besides the authority of their certificates: the gossip
// key. Where the cluster has an authority of its own, the key changes while servers run, and one that
// starts afterwards would be shut out. There the certificates are proof enough.
func serversSecret(f *config.Node) []byte {
	if f.TLS.CA == authority.FilesIn(f.Node.DataDir).CA() {
		return nil
	}
	return []byte(f.Cluster.GossipKey.Reveal())
}

// Address returns the address of a queue server for the gossip; empty: there is no server.
func Address(s config.QueueServerSection) string {
	if !s.Enabled {
		return ""
	}
	return s.Listen
}

func dirOf(f *config.Node) string { return filepath.Join(f.Node.DataDir, "queue") }

// Disk returns the name of the disk that holds a node's queues; empty: there is no server.
func Disk(f *config.Node, ledgerDisk string) (string, error) {
	if !f.QueueServer.Enabled {
		return "", nil
	}
	return queueserver.DiskID(dirOf(f), ledgerDisk)
}

// Start runs the server, if there is one, until stop.
func (q *Queues) Start() (stop func(context.Context) error) {
	if q.server == nil {
		return func(context.Context) error { return nil }
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { // ends with stop
		defer close(done)
		q.server.Run(ctx)
	}()
	return func(ctx context.Context) error {
		cancel()
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return fmt.Errorf("queue server: %w", ctx.Err())
		}
	}
}

func (q *Queues) peers() (all []queueserver.Peer) {
	for _, m := range q.cfg.Membership.Members() {
		if m.QueueAddress != "" && m.State != membership.Left {
			all = append(all, queueserver.Peer{Name: serverOf(m), Address: m.QueueAddress, Alive: m.State == membership.Alive})
		}
	}
	return all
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

// members are the servers of the nodes that belong to the cluster, with the disks that they have
// now; nil while this node cannot know.
func (q *Queues) members() []string {
	if q.cfg.Ledger.Leader() == "" {
		return nil
	}
	servers, err := q.cfg.Ledger.Servers()
	if err != nil {
		return nil
	}
	var names []string
	for _, s := range servers {
		name := queueserver.ServerName(s.Node, s.Disk)
		if m, known := q.cfg.Membership.Member(s.Node); known && m.QueueDisk != "" {
			name = serverOf(m)
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// Env lets adapters find the queue server.
func (q *Queues) Env() []string {
	if q.server == nil {
		return nil
	}
	return []string{protocol.QueueServerEnv + "=" + q.server.AccessFile()}
}

// Status returns the server's state; nil: there is no server.
func (q *Queues) Status() *api.QueueServer {
	if q.server == nil {
		return nil
	}
	st := q.server.Status()
	out := &api.QueueServer{State: st.State, Reason: st.Reason, Messages: st.Messages, Bytes: st.Bytes, MaxBytes: st.MaxBytes}
	for _, one := range st.Queues {
		queue := api.Queue{Name: one.Name, Waiting: one.Waiting, Replicas: one.Replicas}
		for _, server := range one.Holders {
			node, _, _ := strings.Cut(server, "_")
			queue.Holders = append(queue.Holders, node)
		}
		for _, server := range one.Missing {
			node, _, _ := strings.Cut(server, "_")
			queue.Missing = append(queue.Missing, node)
		}
		out.Queues = append(out.Queues, queue)
	}
	for _, name := range sorted.Keys(st.Resets) {
		out.Resets = append(out.Resets, api.QueueReset{Queue: name, Detected: st.Resets[name]})
	}
	return out
}

// Runs reports whether the server runs, and describes its state.
func (q *Queues) Runs() (runs bool, state string) {
	if q.server == nil {
		return false, "this node has no queue server"
	}
	st := q.server.Status()
	return st.State == "running", "its queue server " + st.Reason
}

// Access returns how this node's own programs reach the server.
func (q *Queues) Access() (protocol.QueueAccess, error) {
	if q.server == nil {
		return protocol.QueueAccess{}, errors.New("this node has no queue server")
	}
	return q.server.Access()
}

// Problem is why the server does not run; empty: it runs.
func (q *Queues) Problem() string {
	if runs, state := q.Runs(); !runs {
		return state
	}
	return ""
}

// Check refuses a deployment whose endpoints need queue servers that are not there.
func (q *Queues) Check(d *config.Deployment) error {
	needs := map[string]string{} // by host: one of its endpoints, and the setting that is the reason
	note := func(host, name, adapter string, receive bool, endpoint map[string]any) {
		binary, err := q.cfg.Adapters.Lookup(adapter)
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
	}
	var problems []string
	for _, host := range sorted.Keys(needs) {
		if lacking := q.lacking(d.Hosts[host].PossibleOwners); len(lacking) > 0 {
			problems = append(problems, fmt.Sprintf("%s needs a queue server on every node that may run host %s, and there is none on %s: write queue_server: {enabled: true} in the node file there and restart the node, or leave the node out of possible_owners",
				needs[host], host, strings.Join(lacking, ", ")))
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return api.InvalidOf(len(problems), problems...)
}

// lacking are the live members among the possible owners that have no queue server.
func (q *Queues) lacking(possible []string) (names []string) {
	for _, m := range q.cfg.Membership.Members() {
		if m.State == membership.Alive && m.Role != "witness" && m.QueueAddress == "" && (len(possible) == 0 || slices.Contains(possible, m.Name)) {
			names = append(names, m.Name)
		}
	}
	return names
}
