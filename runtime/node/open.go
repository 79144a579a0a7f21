package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/internal/contract/spooldir"
	"github.com/fairlead-io/fairlead/internal/lib/floatingip"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/internal/enroll"
	"github.com/fairlead-io/fairlead/runtime/internal/selfcheck"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/arrivals"
	"github.com/fairlead-io/fairlead/runtime/node/cluster"
	"github.com/fairlead-io/fairlead/runtime/node/credentials"
	"github.com/fairlead-io/fairlead/runtime/node/delivery"
	"github.com/fairlead-io/fairlead/runtime/node/groups"
	"github.com/fairlead-io/fairlead/runtime/node/internal/addresses"
	"github.com/fairlead-io/fairlead/runtime/node/internal/dependencies"
	"github.com/fairlead-io/fairlead/runtime/node/internal/duplicates"
	"github.com/fairlead-io/fairlead/runtime/node/internal/sealed"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
	"github.com/fairlead-io/fairlead/runtime/node/queues"
	"github.com/fairlead-io/fairlead/runtime/node/settings"
	"github.com/fairlead-io/fairlead/runtime/node/succession"
	"github.com/fairlead-io/fairlead/runtime/node/vault"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	"github.com/fairlead-io/fairlead/runtime/transport"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// spoolBudget is the size limit of each of the two spools, in bytes. One holds content read on
// this node, and the other content from other nodes.
const spoolBudget = 4 << 30

// keptBudget is the size limit for content that the source cannot redeliver, in bytes.
const keptBudget = 16 << 30

// openStores opens the node's local stores and finds the adapters.
func (n *Node) openStores(context.Context) (err error) {
	dir := n.cfg.File.Node.DataDir
	if err := os.MkdirAll(n.runDir(), 0o700); err != nil {
		return fmt.Errorf("node.data_dir: %w", err)
	}
	if n.logins, err = logins.Create(filepath.Join(n.runDir(), "logins")); err != nil {
		// A node must be able to start on a full disk.
		n.log.Warn("cannot create the directory for refused logins", "error", err)
	}
	// This must precede registration, which tells the cluster that the previous process has no address.
	if n.heldAddresses, err = floatingip.OpenJournal(dir, n.log); err != nil {
		return fmt.Errorf("node.data_dir: %w", err)
	}
	if n.spool, err = exchange.OpenSpool(n.spoolDir(), spoolBudget); err != nil {
		return err
	}
	if n.remoteSpool, err = exchange.OpenSpool(filepath.Join(dir, "spool-remote"), spoolBudget); err != nil {
		return err
	}
	if n.kept, err = kept.Open(filepath.Join(dir, "kept"), keptBudget, n.log); err != nil {
		return err
	}
	budget := datadir.NewBudget(dir, datadir.Space)
	n.spool.UseBudget(budget)
	n.remoteSpool.UseBudget(budget)
	n.kept.UseBudget(budget)
	if n.settings, err = settings.Open(n.cfg.File, n.log); err != nil {
		return err
	}
	if err := n.openHistory(budget); err != nil {
		return err
	}
	if err := n.openJournal(budget); err != nil {
		return err
	}
	return n.openAdapters(budget)
}

// spoolDir returns the directory for the large content that this node and its adapters receive.
func (n *Node) spoolDir() string { return filepath.Join(n.cfg.File.Node.DataDir, "spool") }

// runDir returns the directory for the sockets to the adapter processes.
func (n *Node) runDir() string { return filepath.Join(n.cfg.File.Node.DataDir, "run") }

func (n *Node) openTransport(context.Context) (err error) {
	if n.credentials, err = credentials.Open(n.cfg.File, n.log); err != nil {
		return err
	}
	secured := n.credentials.TLS()
	if secured == nil {
		if secured, err = credentials.ClusterTLS(n.cfg.File); err != nil {
			return err
		}
	}
	enrollTLS, err := enroll.TLS(n.cfg.File.Cluster)
	if err != nil {
		return err
	}
	n.transport, err = transport.Listen(transport.Config{
		Node: n.name, Address: n.cfg.File.Listen.Cluster, TLS: secured, Refuse: n.credentials.Refuse,
		Joins: n.credentials.HasAuthority, Enroll: enrollTLS, Log: n.log,
	})
	if err != nil {
		return err
	}
	n.onStop(n.transport.Close)
	return nil
}

func (n *Node) openLedger(context.Context) (err error) {
	if n.disk, err = ledger.DiskID(n.cfg.File.Node.DataDir); err != nil {
		return err
	}
	if n.queueDisk, err = queues.Disk(n.settings.Current().Node, n.disk); err != nil {
		return err
	}
	n.ledger, err = ledger.Open(ledger.Config{
		Node: n.name, Disk: n.disk, DataDir: n.cfg.File.Node.DataDir, Stream: n.transport.StreamLayer(),
		Address: n.addressOf, Timing: n.settings.Start().Raft, Log: n.log, Sources: n.adapters.SourcesIn,
		OnStuck: func(silent time.Duration) {
			n.fail(fmt.Errorf("the ledger's disk has not responded for %v: stopping so that another node can lead", silent))
		},
		OnDamaged: n.fail, OnEntry: n.addToJournal, BeforeSnapshot: n.syncJournal,
	})
	if err != nil {
		return err
	}
	n.onStop(n.ledger.Close)
	n.deployed = deployed.New(n.ledger, n.log)
	n.identity, err = secrets.OpenIdentity(n.cfg.File.Node.DataDir, n.cfg.File.Secrets.Passphrase.Reveal())
	if errors.Is(err, secrets.ErrSealed) {
		return fmt.Errorf("%w; set secrets.passphrase in the node file, or delete the identity file so that another member shares the cluster's key with this node again", err)
	}
	return err
}

// addressOf returns a node's cluster address, or "" if gossip does not know it.
func (n *Node) addressOf(name string) string {
	if n.membership == nil { // raft calls this while the node is still opening
		return ""
	}
	if name == n.name {
		return n.cfg.File.Listen.Cluster
	}
	m, _ := n.membership.Member(name)
	return m.ClusterAddress
}

func (n *Node) openMembership(context.Context) error {
	hasState, err := n.ledger.HasState()
	if err != nil {
		return err
	}
	n.newDisk = !hasState
	f, founders := n.settings.Current().Node, n.cfg.File.Cluster.BootstrapExpect
	if n.credentials.Founds() {
		founders = 1
	}
	advertised := "" // the listener's address, whose port may not be known yet
	if f.Listen.Advertise != "" {
		advertised = f.Listen.Advertised(f.Listen.Gossip)
	}
	n.membership, err = membership.Start(membership.Config{
		Node: n.name, Cluster: f.Cluster.Name, Address: f.Listen.Gossip, Advertise: advertised, Join: f.Cluster.Join,
		Key: []byte(f.Cluster.GossipKey.Reveal()), Profile: n.settings.Start().Name, Log: n.log,
		Meta: membership.Meta{
			ClusterAddress: f.Listen.Advertised(f.Listen.Cluster), Role: f.Node.Role, Version: n.cfg.Version,
			Expect: founders, HasState: hasState, ClusterID: n.ledger.ClusterID(), Disk: n.disk, OS: runtime.GOOS,
			QueueAddress: f.Listen.Advertised(queues.Address(f.QueueServer)), QueueDisk: n.queueDisk,
		},
	})
	if err != nil {
		return err
	}
	n.onStop(n.membership.Stop)
	n.duplicates = &duplicates.Finder{Ledger: n.ledger, Membership: n.membership, Founders: f.Cluster.Founders, Ask: n.askReport, Log: n.log}
	n.cluster = cluster.New(cluster.Config{
		Node: n.name, Ledger: n.ledger, Membership: n.membership, Transport: n.transport, Founders: founders,
		Incarnation: func() string { return n.leaseHolder.Incarnation() },
		LeaderChanged: func() {
			select {
			case n.hurry <- struct{}{}:
			default:
			}
		},
		Peers: n.cfg.Peers, Seeds: f.Cluster.Founders, GossipAddress: n.askGossipAddress, Lifetime: n.ctx, Log: n.log,
	})
	return nil
}

// deployedLedger is the ledger as the coordinator sees it. Its views can access the parsed
// deployment.
type deployedLedger struct {
	*ledger.Ledger
	deployed *deployed.Cache
}

func (p deployedLedger) View(look func(*pb.State)) { p.deployed.View(look) }

func (n *Node) openOwnership(context.Context) error {
	// Renewals are due every quarter of the lease. A renewal that leaves less than late counts
	// as late. With less than short remaining, no process starts. A consistently slow leader
	// still leaves more than that.
	late, short := func() time.Duration { return n.leaseHolder.TTL() * 5 / 8 }, func() time.Duration { return n.leaseHolder.TTL() * 3 / 8 }
	if n.mayStart == nil { // tests set their own
		n.mayStart = func() bool { return n.leaseHolder.Lease().Left() > short() }
	}
	n.gate = host.NewGate(n.mayStart)
	start := n.settings.Start()
	n.succession = &succession.FailoverPlanner{Node: n.name, Deployed: n.deployed, Burdened: func(node string) bool {
		m, _ := n.membership.Member(node)
		return m.Burdened
	}}
	n.coordinator = ownership.NewCoordinator(ownership.CoordinatorConfig{
		Log: deployedLedger{n.ledger, n.deployed}, TTL: start.Lease, Profile: start.Name, Lease: settings.LeaseBy,
		Plan: n.succession.Cluster, Heard: n.ledger.Heard, Digest: n.ledger.Digest, Now: bootclock.Now, Logger: n.log,
	})
	n.peers = peers.New(peers.Config{
		Node: n.name, Ledger: n.ledger, Coordinator: n.coordinator, Address: n.targetOf, Dial: n.transport.Client,
		Runs: func(node, version string) bool {
			m, known := n.membership.Member(node)
			return known && m.State == membership.Alive && m.Version == version
		},
	})
	n.vault = vault.New(vault.Config{
		File: n.cfg.File, Node: n.name, Identity: n.identity, Nodes: nodeDialer{n}, Ledger: n.ledger, Deployed: n.deployed, Peers: n.peers, Log: n.log,
	})
	n.openDistributor()
	n.openGroups()
	n.leaseHolder = ownership.NewLeaseHolder(ownership.LeaseHolderConfig{
		Replica: n.ledger, Session: n.session, NewIncarnation: newID,
		Lease: n.peers.Renew, Renewed: func(left time.Duration) { n.gate.Renewed(left > late()) }, Hurry: n.hurry,
		Propose: n.peers.Propose, Begin: n.groups.Begin, Successor: n.succession.Next, DrainTimeout: n.groups.DrainTimeout,
		Announce: func(incarnation string) {
			if err := n.membership.Update(func(m *membership.Meta) { m.Incarnation = incarnation }); err != nil {
				n.log.Debug("cannot gossip the incarnation yet", "error", err)
			}
		},
		GiveUp: n.fail, Fit: n.ledger.SetFit,
		TTL: start.Lease, Profile: start.Name, Digest: n.ledger.Digest, Now: bootclock.Now, Logger: n.log,
	})
	n.followSettings()
	return nil
}

// resolver returns the resolver for references in the node file and in endpoints.
func (n *Node) resolver() config.Resolver {
	return config.Resolver{Secret: n.vault.Open, CommandDir: n.cfg.File.Secrets.CommandDir}
}

// openGroups creates the components that run groups. The queue server stops last, because
// handlers need it while they drain.
func (n *Node) openGroups() {
	n.queues = queues.New(queues.Config{
		File: n.settings.Current().Node, Disk: n.queueDisk, LedgerDisk: n.disk, Peers: n.peers,
		Ledger: n.ledger, Deployed: n.deployed, Membership: n.membership, Adapters: n.adapters, Copies: n.copies, Log: n.log,
	})
	n.onStop(n.queues.Start())
	n.keptServers = kept.NewServers(kept.ServersConfig{Access: n.queues.Access, Problem: n.queues.Problem, Capacity: n.queueCapacity, Log: n.log})
	n.onStop(func(context.Context) error { n.keptServers.Close(); return nil })
	var inherit []*os.File
	if n.lock.file != nil {
		inherit = append(inherit, n.lock.file)
	}
	env := append(n.queues.Env(), spooldir.Env+"="+n.spoolDir())
	n.launcher = processes.New(processes.Config{
		Node: n.name, Ledger: n.ledger, Deployed: n.deployed, Peers: n.peers, Adapters: n.adapters, Succession: n.succession,
		Resolver: n.resolver(), Commands: n.cfg.File.Secrets, Debug: n.cfg.Debug, Logins: n.logins,
		RuntimeDir: n.runDir(), Inherit: inherit, Env: env, QueueServer: n.queues.Runs, Log: n.log,
	})
	n.onStop(func(context.Context) error { n.launcher.Close(); return nil })
	n.onStop(n.launcher.FollowStarts())
	n.addresses = addresses.New(addresses.Config{
		Replica: n.ledger, Propose: n.peers.Propose, Incarnation: func() string { return n.leaseHolder.Incarnation() }, Journal: n.heldAddresses, Log: n.log,
	})
	n.selfCheck = selfcheck.New(selfcheck.Config{
		Ledger: n.ledger, Deployed: n.deployed, Adapters: n.adapters, Resolver: n.resolver(), Members: n.membership.Members,
		HasQueueServer: func() bool { return n.queues.Status() != nil }, CheckAddress: n.addresses.Check,
	})
	n.dependencies = dependencies.New(dependencies.Config{
		Node: n.name, Deployed: n.deployed, Propose: n.peers.ProposeAndApply, Incarnation: func() string { return n.leaseHolder.Incarnation() },
		CommandDir: n.cfg.File.Secrets.CommandDir, Env: handler.InheritedEnv(), MissingEngine: n.selfCheck.MissingEngine, Hold: n.hold, Log: n.log,
		UnreachablePartner: func(group string) string { return n.groups.UnreachablePartner(group) },
	})
	n.openTraffic()
	n.arrivals = arrivals.New(arrivals.Config{Ledger: n.ledger, Deployed: n.deployed, Peers: n.peers})
	n.sender = &delivery.Sender{
		Node: n.name, Ports: n.ports, Ledger: n.ledger, Deployed: n.deployed, Peers: n.peers, Spool: n.remoteSpool,
	}
	n.groups = groups.New(groups.Config{
		Node: n.name, Witness: n.cfg.File.Node.Role == "witness", Lease: func() time.Duration { return n.leaseHolder.TTL() },
		Ledger: n.ledger, Deployed: n.deployed, Peers: n.peers, Succession: n.succession, Adapters: n.adapters, Launcher: n.launcher, Dependencies: n.dependencies,
		Gate: n.gate, Hold: n.groupsHold(), Arrivals: n.arrivals, Ports: n.ports, BatchCaller: n.sender, Spool: n.spool, Kept: n.kept, KeptServers: n.keptServers, History: n.history,
		HasQueueServer: n.queues.HasServer,
		TellBurdened: func(overloaded bool) error {
			return n.membership.Update(func(m *membership.Meta) { m.Burdened = overloaded })
		},
		Sealer: &sealed.Sealer{Keys: n.vault, Hide: n.settings.HideCredentials, Log: n.log},

		Addresses: n.addresses, Traffic: n.traffic, Tracer: n.tracer, Identity: n.identity, HideCredentials: n.settings.HideCredentials, NewID: newID, Steps: n.cfg.Steps, Log: n.log,
	})
}

// session describes this node in the ledger.
func (n *Node) session(incarnation string) *pb.Session {
	s := &pb.Session{
		Incarnation: incarnation, Node: n.name, Role: n.cfg.File.Node.Role, Version: n.cfg.Version,
		Certifier: n.cfg.Certifier, Lock: n.lock.id, Machine: ledger.MachineVersion,
		Recipient: n.identity.Recipient(), Profile: n.settings.Start().Name, FileProfile: n.cfg.File.Cluster.Profile,
		FileSettings: n.settings.FileSettings(), AddressRefusal: floatingip.Refusal(),
	}
	n.distributor.Describe(s)
	return s
}

func newID() string {
	id, err := uuid.NewV7()
	if err != nil {
		// Nothing here is safe without the system's random number generator.
		panic("node: " + err.Error())
	}
	return id.String()
}
