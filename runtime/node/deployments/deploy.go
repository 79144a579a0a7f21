// Package deployments validates a deployment against the cluster, describes its effects, and
// commits it to the ledger. Deployments come from the API and from the deploy file that a node
// watches.
package deployments

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

// Config configures a node's Deployer.
type Config struct {
	// Node is this node's name.
	Node     string
	Ledger   *ledger.Ledger
	Deployed *deployed.Cache
	Peers    *peers.Peers
	Adapters *adapters.Binaries
	Members  func() []membership.Member
	// PrepareAdapters has the nodes get the binaries that a file pins. A pin without checksums stands
	// for the installed binary. Optional.
	PrepareAdapters func(context.Context, config.Pins)
	// AdapterPush is node.adapter_push.
	AdapterPush bool
	// NoNotifications is as in config.Facts.
	NoNotifications bool
	// NoLeader returns the error to report while the cluster has no leader.
	NoLeader func() error
	// Secrets are the cluster's secrets.
	Secrets Secrets
	// Commands has the node's rules for the programs that endpoints run.
	Commands config.SecretsSection
	// Authorize refuses a deployment, rollback or removal that the caller may not make. It is called
	// before validation with a nil d, and again with the parsed application. Optional.
	Authorize func(ctx context.Context, application string, d *config.Deployment) error
	// CheckQueues rejects a deployment whose endpoints need queue servers that do not exist.
	CheckQueues func(*config.Deployment) error
	// QueueWarnings returns warnings about queues without readers and renamed consumers. Optional.
	QueueWarnings func(*config.Deployment) []string
	// Batches are the batches on the queue servers. Optional.
	Batches Batches
	// AwaitApplied waits for this node to apply a deployment, and returns what is still pending.
	// waits is true if that may change soon.
	AwaitApplied func(ctx context.Context, version uint64) (missing []string, waits bool)
	// Hold is closed after the first successful deployment that is not a removal. Optional.
	Hold chan<- struct{}
	// Status returns the cluster's status, which has the locations' backlogs.
	Status func(context.Context) (*api.Status, error)
	// Placement converts the ledger's state to the input of placement.
	Placement func(*pb.State) placement.Cluster
	Log       *slog.Logger
}

// Secrets is the view of the cluster's secrets that deployments need.
type Secrets interface {
	// Names returns the names of all secrets.
	Names() []string
	// Await returns once this node has the secrets that a deployment file refers to, or after
	// the maximum replication lag.
	Await(ctx context.Context, source string)
	// EachChange calls do after every change to the secrets, until ctx is done.
	EachChange(ctx context.Context, do func())
}

// Deployer validates and commits deployments. Safe for concurrent use.
type Deployer struct {
	cfg    Config
	review review
	// submitting is held while a change is compared with the ledger and committed. It guards conflicts.
	submitting chan struct{}
	conflicts  conflicts
	// released is set when Config.Hold is closed.
	released atomic.Bool
	// fileError is why the deploy file is not applied; see FileError.
	fileError atomic.Pointer[string]
}

// New returns a Deployer.
func New(cfg Config) *Deployer { return &Deployer{cfg: cfg, submitting: make(chan struct{}, 1)} }

// Deploy implements api.Backend.
func (dp *Deployer) Deploy(ctx context.Context, r api.DeployRequest) (*api.DeployReply, error) {
	return dp.deploy(ctx, r, origin{})
}

// origin is a deployment's cause, which the history records, and the source of its files.
type origin struct {
	by         string // default: the API's caller
	rollbackTo uint64
	removes    bool
	files      config.FileSource // default: the request's
	// schemasOnly skips the checks for which a plugin must be started.
	schemasOnly bool
}

func (dp *Deployer) deploy(ctx context.Context, r api.DeployRequest, from origin) (*api.DeployReply, error) {
	if dp.cfg.Ledger.Leader() == "" {
		return nil, api.Unavailable("%v", dp.cfg.NoLeader())
	}
	if err := dp.cfg.Peers.AwaitUpgrade(ctx); err != nil {
		return nil, err
	}
	dp.awaitSecrets(ctx, r.Name, r.Source)
	dp.awaitBase(ctx, r.Base)
	d, err := dp.admit(ctx, r, from)
	if err != nil {
		return nil, err
	}
	if err := dp.loadRunningAdapters(ctx); err != nil {
		return nil, err
	}
	dp.prepareUnpinned(ctx, d)
	ch := &change{request: r, origin: from, written: d, qualified: d.Qualified()}
	if err := dp.cfg.CheckQueues(d); err != nil {
		return nil, err
	}
	unconfined, err := dp.checkCommands(d)
	if err != nil {
		return nil, err
	}
	ch.warnings = slices.Concat(unconfined, dp.warnings(ch.qualified))
	if ch.encoded, err = d.EncodeForLedger(); err != nil {
		return nil, err
	}
	reply, err := dp.submit(ctx, ch)
	if err != nil || r.DryRun {
		return reply, err
	}
	if !from.removes && dp.released.CompareAndSwap(false, true) && dp.cfg.Hold != nil {
		close(dp.cfg.Hold)
	}
	if held := dp.cfg.Hold != nil && !dp.released.Load(); reply.Changed && !held {
		reply.Pending = dp.awaitApplied(ctx, d.ApplicationName(), reply.Version)
		reply.Warnings = append(reply.Warnings, dp.lateBatches(ctx, ch)...)
	}
	return reply, nil
}

// awaitSecrets expands the file first, because a secret's name may contain a row's key or a variable.
func (dp *Deployer) awaitSecrets(ctx context.Context, name, source string) {
	if expanded, err := config.Expand(name, []byte(source)); err == nil { // validation reports the error
		dp.cfg.Secrets.Await(ctx, string(expanded))
	}
}

// admit parses a request's file, if the caller may deploy it.
func (dp *Deployer) admit(ctx context.Context, r api.DeployRequest, from origin) (*config.Deployment, error) {
	application := cmp.Or(r.Application, config.ApplicationIn(r.Name, []byte(r.Source)))
	if err := dp.authorize(ctx, application, nil); err != nil {
		return nil, err
	}
	if from.files == nil {
		from.files = dp.filesOf(application, r)
	}
	dp.prepareAdapters(ctx, config.PinsIn(r.Name, []byte(r.Source)))
	if from.rollbackTo != 0 || from.schemasOnly || dp.runsUnusedRoutes(application) {
		r.AllowUnusedRoutes = true
	}
	d, err := dp.parse(ctx, r, from)
	if err != nil {
		return nil, err
	}
	if d.ApplicationName() != application {
		return nil, api.Invalid(fmt.Sprintf("application: the file is for %s, but the request is for %s; set application: %[2]s in the file", d.ApplicationName(), application))
	}
	return d, dp.authorize(ctx, application, d)
}

// runsUnusedRoutes reports whether an application already has routes that never apply. An override or an
// earlier release has allowed them, so they must not block its next change.
func (dp *Deployer) runsUnusedRoutes(application string) bool {
	current, _ := dp.current(application)
	return current != nil && config.HasUnusedRoutes(current.GetName(), current.GetSource())
}

func (dp *Deployer) authorize(ctx context.Context, application string, d *config.Deployment) error {
	if dp.cfg.Authorize == nil {
		return nil
	}
	return dp.cfg.Authorize(ctx, application, d)
}

func (dp *Deployer) warnings(d *config.Deployment) (all []string) {
	for _, w := range d.Warnings {
		all = append(all, w.String())
	}
	all = append(all, dp.adapterGaps(d)...)
	if dp.cfg.QueueWarnings != nil {
		all = append(all, dp.cfg.QueueWarnings(d)...)
	}
	return all
}

// parse parses a deployment and validates it against this node's adapters and the cluster's
// nodes and secrets.
func (dp *Deployer) parse(ctx context.Context, r api.DeployRequest, from origin) (*config.Deployment, error) {
	f, end := dp.facts(ctx, dp.cfg.Adapters.With, config.PinsIn(r.Name, []byte(r.Source)))
	defer end()
	f.MemberOS, f.NodeAddresses = map[string]string{}, map[netip.Addr]string{}
	for _, m := range dp.cfg.Members() {
		f.Nodes = append(f.Nodes, m.Name)
		if at, err := netip.ParseAddrPort(m.ClusterAddress); err == nil {
			f.NodeAddresses[at.Addr().Unmap()] = m.Name
		}
		if m.Role != "witness" {
			f.MemberOS[m.Name] = m.OS
		}
	}
	f.NoNotifications = dp.cfg.NoNotifications
	f.RefuseUnusedRoutes = !r.AllowUnusedRoutes
	f.AddressRefusals = dp.addressRefusals()
	f.Secrets, f.Files = dp.cfg.Secrets.Names(), from.files
	if from.schemasOnly {
		removePluginChecks(&f)
	}
	d, err := config.ParseDeployment(r.Name, []byte(r.Source), f)
	return d, invalid(err, rollbackRemedy(r.Application, from.rollbackTo)...)
}

// addressRefusals returns config.Facts.AddressRefusals. It includes nodes that are down, so that an outage
// does not block deployments.
func (dp *Deployer) addressRefusals() map[string]string {
	refusals := map[string]string{}
	dp.cfg.Ledger.View(func(s *pb.State) {
		for _, session := range s.GetSessions() {
			if node := session.GetNode(); session.GetRole() != "witness" && session.GetRegistered() >= s.GetNodes()[node].GetRegistered() {
				refusals[node] = session.GetAddressRefusal()
			}
		}
	})
	return refusals
}

// invalid converts a deployment file's findings to an API problem. Other errors are returned
// unchanged.
func invalid(err error, remedy ...string) error {
	var findings config.Findings
	if !errors.As(err, &findings) {
		return err
	}
	var lines []string
	for _, f := range findings {
		lines = append(lines, f.String())
	}
	return api.InvalidOf(findings.Errors(), append(lines, remedy...)...)
}
