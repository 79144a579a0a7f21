package node

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"path/filepath"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/keptdump"
	"github.com/fairlead-io/fairlead/internal/control/keptdump/keptdumppb"
	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/erasure"
	"github.com/fairlead-io/fairlead/runtime/internal/erasure/erasurepb"
	"github.com/fairlead-io/fairlead/runtime/internal/historypages"
	"github.com/fairlead-io/fairlead/runtime/internal/historypages/historypagespb"
	"github.com/fairlead-io/fairlead/runtime/internal/sessions"
	"github.com/fairlead-io/fairlead/runtime/internal/stored"
	"github.com/fairlead-io/fairlead/runtime/internal/stored/storedpb"
	"github.com/fairlead-io/fairlead/runtime/internal/traffic"
	"github.com/fairlead-io/fairlead/runtime/node/admission"
	"github.com/fairlead-io/fairlead/runtime/node/cluster"
	"github.com/fairlead-io/fairlead/runtime/node/content"
	"github.com/fairlead-io/fairlead/runtime/node/credentials"
	"github.com/fairlead-io/fairlead/runtime/node/deployments"
	"github.com/fairlead-io/fairlead/runtime/node/internal/access"
	"github.com/fairlead-io/fairlead/runtime/node/internal/alertlog"
	"github.com/fairlead-io/fairlead/runtime/node/internal/auditlog"
	"github.com/fairlead-io/fairlead/runtime/node/internal/commands"
	"github.com/fairlead-io/fairlead/runtime/node/internal/distribution"
	"github.com/fairlead-io/fairlead/runtime/node/internal/grants"
	"github.com/fairlead-io/fairlead/runtime/node/internal/sessionsync"
	"github.com/fairlead-io/fairlead/runtime/node/internal/sessionsync/sessionpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/workbench"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/node/queues"
	"github.com/fairlead-io/fairlead/runtime/node/settings"
	"github.com/fairlead-io/fairlead/runtime/node/vault"
	"github.com/fairlead-io/fairlead/runtime/telemetry"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	"github.com/fairlead-io/fairlead/runtime/view"
)

var (
	_ api.Backend             = (*backend)(nil)
	_ api.Exchange            = (*backend)(nil)
	_ api.LeaderAwaiter       = (*backend)(nil)
	_ api.DeploymentStore     = (*backend)(nil)
	_ api.ApplicationStore    = (*backend)(nil)
	_ api.SecretStore         = (*backend)(nil)
	_ api.SecretExporter      = (*backend)(nil)
	_ api.TokenStore          = (*backend)(nil)
	_ api.Admitter            = (*backend)(nil)
	_ api.QueueManager        = (*backend)(nil)
	_ api.MessageExporter     = (*backend)(nil)
	_ api.Resender            = (*backend)(nil)
	_ api.ContentStore        = (*backend)(nil)
	_ api.OutputStore         = (*backend)(nil)
	_ api.ConfigurationReader = (*backend)(nil)
	_ api.ClusterSetter       = (*backend)(nil)
	_ api.HostChecker         = (*backend)(nil)
)

// backend implements the API by delegating each request to the responsible component.
type backend struct {
	*view.View
	*distribution.Distributor
	*commands.Runner
	*deployments.Deployer
	*content.Finder
	*queues.Manager
	*vault.Vault
	*admission.Admission
	*credentials.Credentials
	*cluster.Cluster
	*settings.Settings
	*grants.Store
	*workbench.Bench
	*auditlog.Recorder
	api.TrafficReader
	node          *Node
	configuration configurationCache
	sessions      sessions.Shared
	stored        *stored.Lister
	erasures      *erasure.Service
}

// filteredBackend serves the API. The filter's methods shadow those of the backend, which is
// embedded one level deeper.
type filteredBackend struct {
	*access.Filter
	unfiltered
}

type unfiltered struct{ *backend }

// openBackend creates the components that serve the API.
func (n *Node) openBackend(context.Context) error {
	b := &n.backend
	b.node, b.Distributor, b.Vault, b.Credentials, b.Cluster, b.Settings = n, n.distributor, n.vault, n.credentials, n.cluster, n.settings
	b.TrafficReader = n.traffic
	b.Recorder = &auditlog.Recorder{Node: n.name, Commit: n.peers.Journal, Log: n.log}
	b.Store = &grants.Store{Deployed: n.deployed, Peers: n.peers, Adapters: n.adapters, SettingUsers: n.vault.SettingUsers}
	b.Deployer = deployments.New(deployments.Config{
		Node: n.name, Ledger: n.ledger, Deployed: n.deployed, Peers: n.peers, Adapters: n.adapters, Members: n.membership.Members,
		NoLeader: n.cluster.NoLeader, Secrets: n.vault, Commands: n.cfg.File.Secrets, CheckQueues: n.queues.Check, QueueWarnings: n.queues.Warnings,
		AwaitApplied: n.awaitApplied, Hold: n.hold, Placement: n.succession.Cluster, Authorize: b.Store.Authorize, Log: n.log,
		PrepareAdapters: n.distributor.Prepare, AdapterPush: n.cfg.File.Node.AdapterPush, Batches: n.queues,
		NoNotifications: n.cfg.NoApplicationNotifications,
		Status:          func(ctx context.Context) (*api.Status, error) { return b.View.Status(ctx) },
	})
	b.Bench = workbench.New(workbench.Config{
		Node: n.name, Witness: n.cfg.File.Node.Role == "witness",
		Deployer: b.Deployer, Deployed: n.deployed, Grants: b.Store, Adapters: n.adapters, Launcher: n.launcher, Resolver: n.resolver(),
		ScratchDir: filepath.Join(n.cfg.File.Node.DataDir, "spool-workbench"), ApplicationDir: n.cfg.ApplicationDir, Log: n.log,
		ReadApplication: n.cfg.ReadApplication,
	})
	b.stored = &stored.Lister{Node: n.name, Locations: n.groups.Stored, HideCredentials: n.settings.HideCredentials}
	b.View = view.New(view.Config{
		Node: n.name, Cluster: n.cfg.File.Cluster.Name, Ledger: n.ledger, Deployed: n.deployed, History: n.history, Identity: n.identity,
		Members: n.membership.Members, Quorum: n.cluster.Quorum, Peer: n.peers.Client, Report: n.report, Placement: n.succession.Cluster,
		Findings: b.Findings, FindingOwners: b.FindingOwners,
		Dial: n.connTo, Stored: b.stored, MissingAdapters: n.distributor.Missing, Rehearsal: n.rehearsal, UpgradeBlocker: n.peers.UpgradeBlocker,
		Replaces: func(p config.SendPort) bool { return n.adaptersOf(p.Host).Replaces(p) },
		SuspendedAt: func(l config.ReceiveLocation, key string) string {
			return n.adaptersOf(l.Host).SuspendedAt(l.Adapter, l.Endpoint, key)
		},
		Totals: n.traffic, Latest: n.traffic.Latest, QueueUsers: n.queues.Users, QueueReaders: n.queues.Readers,
		InFlight: n.groups.Describe, AtSource: n.groups.AtSource, HideCredentials: n.settings.HideCredentials, Replicas: n.replicas.Stores, ReplicaStats: n.replicas.Stats,
		Journal: n.journal, CommitRecords: n.peers.Journal, CatchUp: func(ctx context.Context) error { return n.peers.Journal(ctx) },
		Lifetime: n.ctx, Log: n.log,
	})
	b.Runner = commands.New(commands.Config{
		Node: n.name, Ledger: n.ledger, Deployed: n.deployed, Peers: n.peers, Succession: n.succession, Groups: n.groups,
		Messages: messageClients{n}, Retrier: messageClients{n}, Examiner: examiner{n}, Lifetime: n.ctx, History: n.history, View: b.View, Log: n.log,
	})
	b.Manager = n.queues.Manager()
	b.Finder = content.New(content.Config{
		Node: n.name, Deployed: n.deployed, Peers: n.peers, Members: n.membership.Members, View: b.View,
		Copies: n.history, Identity: n.identity, Kept: n.kept, Groups: n.groups, Dial: n.connTo, NewID: newID, FindShared: n.sharedContentFinder(),
	})
	b.Admission = admission.New(admission.Config{
		File: n.cfg.File, Ledger: n.ledger, Peers: n.peers, Membership: n.membership, Credentials: n.credentials,
		Deployed: n.deployed, Profile: n.settings.Profile, Log: n.log,
	})
	n.alertLog = alertlog.New(alertlog.Config{
		Node: n.name, Cluster: n.cfg.File.Cluster.Name, Ledger: n.ledger, Peers: n.peers, Status: b.statusForAlerts,
		Members: n.membership.Members, CurrentNotify: n.notifySettings(), Patience: n.thresholds, Log: n.log,
		Applications: n.notifiedApplications(), Resolver: n.resolver(),
	})
	n.credentials.Serve(credentials.Config{
		Ledger: n.ledger, Peers: n.peers, Membership: n.membership, Transport: n.transport, Vault: n.vault, Reports: b.Reports,
		Incarnation: n.leaseHolder.Incarnation,
	})
	return nil
}

// snapshotFor returns the metrics with only the caller's alerts.
func (n *Node) snapshotFor(ctx context.Context) telemetry.Snapshot {
	snap := n.snapshot()
	snap.Concerns = n.backend.AlertSamples(access.AlertFilter(ctx))
	return snap
}

// openAPI starts serving other nodes, join requests and API clients.
func (n *Node) openAPI(context.Context) error {
	joins := n.backend.JoinServer()
	n.tasks.Go(func() {
		if err := joins.Serve(n.transport.Joins()); !errors.Is(err, net.ErrClosed) && !errors.Is(err, http.ErrServerClosed) {
			n.log.Error("the join listener failed; nodes can no longer join through this node", "error", err)
		}
	})
	n.onStop(joins.Shutdown)
	peerpb.RegisterPeerServer(n.transport.Server(), &peerServer{n: n, Server: peers.Server{
		Peers: n.peers, Alive: n.cluster.Alive, Log: n.log,
	}})
	peerpb.RegisterMessagesServer(n.transport.Server(), &messagesServer{n: n})
	peerpb.RegisterMessageWaitsServer(n.transport.Server(), &waitsServer{n: n})
	peerpb.RegisterMessageHistoryServer(n.transport.Server(), &historyServer{n: n})
	peerpb.RegisterCorrectionsServer(n.transport.Server(), &historyServer{n: n})
	peerpb.RegisterRetriesServer(n.transport.Server(), &retriesServer{n: n})
	peerpb.RegisterDrillsServer(n.transport.Server(), &drillsServer{n: n})
	peerpb.RegisterDraftsServer(n.transport.Server(), &draftsServer{n: n})
	peerpb.RegisterVaultServer(n.transport.Server(), vault.SecretServer{Vault: n.vault})
	keptdumppb.RegisterKeptContentServer(n.transport.Server(), keptdump.Server{Store: n.kept})
	journalpb.RegisterJournalServer(n.transport.Server(), journal.Server{Store: n.journal})
	historypagespb.RegisterHistoryPagesServer(n.transport.Server(), historypages.Server{History: n.backend.View})
	erasurepb.RegisterErasuresServer(n.transport.Server(), n.backend.erasures)
	storedpb.RegisterStoredMessagesServer(n.transport.Server(), n.backend.stored)
	peerpb.RegisterTrafficServer(n.transport.Server(), traffic.Server{Store: n.traffic})
	peerpb.RegisterAdaptersServer(n.transport.Server(), distribution.Server{Distributor: n.distributor})
	sessionpb.RegisterSessionsServer(n.transport.Server(), sessionsync.Server{Sessions: &n.backend.sessions})
	encrypted, err := n.httpTLS() // before other nodes can request a report, which describes the certificate
	if err != nil {
		return err
	}
	n.transport.Serve()

	served := filteredBackend{access.New(&n.backend, n.peers, n.log), unfiltered{&n.backend}}
	pages := &console{node: n, backend: served}
	options := api.Options{
		Log: n.log, Version: n.cfg.Version, Metrics: telemetry.NewScopedMetrics(n.snapshot, served.Series, n.snapshotFor),
		TLS: encrypted, CurrentTokensOnly: n.settings.RequiresToken, CurrentPeople: pages.authenticator,
	}
	if options.Pages, err = pages.routes(); err != nil {
		return err
	}
	server := api.NewServer(served, options)
	n.onStop(server.Stop)
	n.onStop(n.backend.StopWorkbench) // runs first, so that the server need not wait for a run
	return server.Start(n.cfg.File.Listen.Socket, n.cfg.File.Listen.HTTP)
}

// httpTLS returns the TLS configuration for listen.http, or nil for plain HTTP.
func (n *Node) httpTLS() (*tls.Config, error) {
	if !n.cfg.File.Listen.HTTPTLS {
		return nil, nil
	}
	current, err := n.httpCertificates()
	if err != nil {
		return nil, err
	}
	issuers, err := authority.ClientIssuers(n.cfg.File.Cluster.Name)
	if err != nil {
		return nil, err
	}
	return &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return &tls.Config{
			MinVersion: tls.VersionTLS13, Certificates: current(),
			ClientAuth: tls.RequestClientCert, ClientCAs: issuers, // the API server verifies and authorizes the certificate
		}, nil
	}}, nil
}

// httpCertificates returns a function that provides the current certificate for listen.http.
func (n *Node) httpCertificates() (func() []tls.Certificate, error) {
	if l := n.cfg.File.Listen; l.HTTPCert != "" {
		own, err := credentials.OpenHTTPCertificate(l.HTTPCert, l.HTTPKey, n.log)
		if err != nil {
			return nil, err
		}
		n.consoleChain = func() nodecerts.Chain { return nodecerts.OfConsole(nodecerts.Console, own.Certificates()[0]) }
		return own.Certificates, nil
	}
	if file := n.cfg.File; !file.TLS.Enabled() {
		cert, err := credentials.SelfSigned(file.Node.DataDir, file.Node.Name, time.Now())
		n.consoleChain = func() nodecerts.Chain { return nodecerts.OfConsole(nodecerts.SelfSignedConsole, cert) }
		return func() []tls.Certificate { return []tls.Certificate{cert} }, err
	}
	return func() []tls.Certificate { return n.credentials.TLS().Certificates }, nil
}

// Ready implements api.Backend.
func (b *backend) Ready(context.Context) error {
	t := b.node.leaseHolder
	switch {
	case !b.HasQuorum():
		return api.Unavailable("%v", b.NoLeader())
	case b.node.startupWait() != "": // anyone may read this, so it names none
		return api.Unavailable("this node is loading its adapters; see `fairlead status`")
	case !t.Lease().Valid() && t.Unfit() != nil:
		return api.Unavailable("%v", t.Unfit())
	case !t.Lease().Valid():
		return api.Unavailable("this node holds no lease")
	}
	return nil
}

// HostReady implements api.HostChecker.
func (b *backend) HostReady(host string) error { return b.node.groups.HostReady(host) }

// TestNotify implements api.NotifyTester.
func (b *backend) TestNotify(ctx context.Context) ([]api.NotifyResult, error) {
	if b.node.rehearsal {
		return nil, rehearsalRefusal("sends no notifications")
	}
	return b.node.alertLog.TestNotify(ctx)
}

type messageClients struct{ n *Node }

// MessagesOf implements commands.MessageClients.
func (c messageClients) MessagesOf(node string) (peerpb.MessagesClient, error) {
	return c.n.messagesOf(node)
}
