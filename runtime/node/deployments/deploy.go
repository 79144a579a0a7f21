// Package deployments takes deployments at a node: it checks each against the cluster, tells
// what the change means, and has the ledger commit it. Deployments come from people and from the
// file that the node follows.
package deployments

import (
	"context"
	"errors"
	"log/slog"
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
	// NoLeader is why nothing can be committed while the cluster has no leader.
	NoLeader func() error
	// Secrets are those of the cluster.
	Secrets Secrets
	// Commands has the node's rules for the programs that endpoints run.
	Commands config.SecretsSection
	// CheckQueues refuses a deployment whose endpoints need queue servers that are not there.
	CheckQueues func(*config.Deployment) error
	// QueueWarnings returns warnings about queues without readers and renamed consumers. Optional.
	QueueWarnings func(*config.Deployment) []string
	// AwaitApplied returns when this node works by a deployment, or with what does not; waits: that
	// may change soon.
	AwaitApplied func(ctx context.Context, version uint64) (missing []string, waits bool)
	// Placement is the input of placement.
	Placement func(*pb.State) placement.Cluster
	Log       *slog.Logger
}

// Secrets are the cluster's secrets, as far as a deployment refers to them.
type Secrets interface {
	// Names returns the names of all secrets.
	Names() []string
	// Await returns when this node knows the secrets that a deployment file names, or cannot be
	// late any more.
	Await(ctx context.Context, source string)
	// EachChange calls do after every change of the secrets, until ctx ends.
	EachChange(ctx context.Context, do func())
}

// Deployer takes deployments. Safe for concurrent use.
type Deployer struct {
	cfg    Config
	review review
	// fileError is why the deploy file is not applied; see FileError.
	fileError atomic.Pointer[string]
}

// New returns the deployer of a node.
func New(cfg Config) *Deployer { return &Deployer{cfg: cfg} }

// Deploy implements api.Backend.
func (dp *Deployer) Deploy(ctx context.Context, r api.DeployRequest) (*api.DeployReply, error) {
	if dp.cfg.Ledger.Leader() == "" {
		return nil, api.Unavailable("%v", dp.cfg.NoLeader())
	}
	dp.cfg.Peers.AwaitUpgrade(ctx)
	dp.cfg.Secrets.Await(ctx, r.Source)
	d, err := dp.parse(r)
	if err != nil {
		return nil, err
	}
	if err := dp.cfg.CheckQueues(d); err != nil {
		return nil, err
	}
	unconfined, err := dp.checkCommands(d)
	if err != nil {
		return nil, err
	}
	reply := &api.DeployReply{Warnings: api.List(unconfined)}
	for _, w := range d.Warnings {
		reply.Warnings = append(reply.Warnings, w.String())
	}
	reply.Warnings = append(reply.Warnings, dp.adapterGaps(d)...)
	if dp.cfg.QueueWarnings != nil {
		reply.Warnings = append(reply.Warnings, dp.cfg.QueueWarnings(d)...)
	}
	parsed, err := dp.encode(ctx, d)
	if err != nil {
		return nil, err
	}
	var current []byte
	dp.cfg.Ledger.View(func(s *pb.State) {
		if ds := s.GetDeployments(); len(ds) > 0 {
			current, reply.Version = ds[len(ds)-1].GetParsed(), ds[len(ds)-1].GetVersion()
		}
	})
	if d.Is(current) {
		return reply, nil
	}
	reply.Changed = true
	reply.Version++
	c := &pb.Deploy{Version: reply.Version, Name: r.Name, Source: []byte(r.Source), Parsed: parsed}
	if reply.Differences, err = dp.differences(current, d); err != nil { // which are for people alone
		dp.cfg.Log.Warn("no differences are shown", "error", err)
	}
	warnings, err := dp.addDestinations(ctx, c, d)
	if err != nil {
		return nil, err
	}
	reply.Warnings = append(reply.Warnings, warnings...)
	if reply.Effects, err = dp.followSources(c, d); err != nil || r.DryRun {
		return reply, err
	}
	if err := dp.commit(ctx, c, d); err != nil {
		return reply, err
	}
	reply.Pending = dp.awaitApplied(ctx, reply.Version)
	return reply, nil
}

func (dp *Deployer) commit(ctx context.Context, c *pb.Deploy, d *config.Deployment) error {
	for _, g := range d.Groups() {
		c.Groups = append(c.Groups, g.Name)
	}
	c.Locations = d.LocationGroups()
	err := dp.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_Deploy{Deploy: c}})
	switch {
	case errors.Is(err, ledger.ErrStale):
		return api.Conflict("another deployment was made at the same time, or the cluster came to a new version; look at `fairlead status`, then deploy again")
	case err != nil:
		return api.Unavailable("deployment not committed: %v", err)
	}
	return nil
}

// encode writes a deployment as every node of the cluster understands it.
func (dp *Deployer) encode(ctx context.Context, d *config.Deployment) ([]byte, error) {
	for {
		data, err := d.EncodeFor(dp.cfg.Peers.Version())
		var needs *config.NeedsVersionError
		if !errors.As(err, &needs) {
			return data, err
		}
		if err := dp.cfg.Peers.AwaitVersion(ctx, needs.Version, needs.Key); err != nil {
			return nil, err
		}
	}
}

// parse reads and checks a deployment against this node's adapters, and the nodes.
func (dp *Deployer) parse(r api.DeployRequest) (*config.Deployment, error) {
	f, end := dp.cfg.Adapters.Facts()
	defer end()
	for _, m := range dp.cfg.Members() {
		f.Nodes = append(f.Nodes, m.Name)
	}
	f.Secrets = dp.cfg.Secrets.Names()
	d, err := config.ParseDeployment(r.Name, []byte(r.Source), f)
	return d, invalid(err)
}

// invalid turns the findings in a deployment file into a problem for the API; other errors
// stay.
func invalid(err error) error {
	var findings config.Findings
	if !errors.As(err, &findings) {
		return err
	}
	var lines []string
	for _, f := range findings {
		lines = append(lines, f.String())
	}
	return api.InvalidOf(findings.Errors(), lines...)
}
