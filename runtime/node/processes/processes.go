// Package processes starts a node's adapter processes, both for running hosts and as warm
// standbys for groups that the node would take over.
package processes

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/node/succession"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/planning"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Config configures a Launcher.
type Config struct {
	// Node is this node's name.
	Node       string
	Ledger     *ledger.Ledger
	Deployed   *deployed.Cache
	Peers      *peers.Peers
	Adapters   *adapters.Binaries
	Succession *succession.FailoverPlanner
	// Resolver resolves references in endpoints.
	Resolver config.Resolver
	// Commands has the node's rules for the programs that endpoints run.
	Commands config.SecretsSection
	// RuntimeDir holds the sockets to the processes.
	RuntimeDir string
	// Inherit lists the files that every process holds open. It has the data directory's lock,
	// which is thus released only when all processes have exited.
	Inherit []*os.File
	// Env is added to the environment of the processes.
	Env []string
	// Logins has the state of the accounts that the processes log in to.
	Logins logins.Store
	// QueueServer reports whether the node's queue server runs, and describes its state.
	QueueServer func() (runs bool, state string)
	Log         *slog.Logger
	Debug       Debug
}

// Launcher starts processes. Safe for concurrent use.
type Launcher struct {
	cfg  Config
	pool *handler.Pool // processes of warm standbys
	// examining has an element for each running endpoint check of a drill.
	examining chan struct{}
	handlers  handlerSet
}

// New returns a Launcher. Call Close when done.
func New(cfg Config) *Launcher {
	cfg.Env = slices.Concat(cfg.Env, cfg.Logins.Env())
	return &Launcher{cfg: cfg, examining: make(chan struct{}, maxExaminations), pool: handler.NewPool(handler.PoolConfig{
		RuntimeDir: cfg.RuntimeDir, Inherit: cfg.Inherit, Env: cfg.Env, Log: cfg.Log,
	})}
}

// Close stops the warm standby processes.
func (l *Launcher) Close() { l.pool.Close() }

// Handler identifies a handler process: one adapter of a host.
type Handler struct {
	Host    planning.Host
	Adapter string
	Tenure  ownership.Tenure
	Lease   host.Lease
	// Hold stops one of the handler's locations from receiving, with a reason for display.
	Hold func(location, reason string)
	// Listeners is the result of [Launcher.Listeners].
	Listeners *adapterpb.Listeners
}

// Launch starts the process of a handler.
func (l *Launcher) Launch(ctx context.Context, h Handler, receive func(*adapterpb.FromAdapter)) (host.Process, error) {
	binary, err := l.binaryOf(h)
	if err != nil {
		return nil, err
	}
	var endpoints []*adapterpb.Endpoint
	for _, e := range h.Host.Endpoints[h.Adapter] {
		out, err := l.Resolve(ctx, h, e)
		if err != nil {
			return nil, err
		}
		endpoints = append(endpoints, out)
	}
	cluster, err := l.cfg.Ledger.Founded(ctx)
	if err != nil {
		return nil, err
	}
	p, err := handler.Start(ctx, handler.Spec{
		Binary: binary, Host: h.Host.Name, Node: l.cfg.Node, Cluster: cluster, Epoch: h.Tenure.Epoch, Endpoints: endpoints, Log: l.cfg.Log,
		RuntimeDir: l.cfg.RuntimeDir, Inherit: l.cfg.Inherit, Env: l.cfg.Env, Lease: h.Lease.Deadline, Receive: receive,
		Memory: h.Host.Memory, StartTimeout: h.Host.StartTimeout, Prepared: l.prepared(h.Host, binary), Listeners: h.Listeners,
		Debug: l.cfg.Debug.covers(h.Adapter),
	})
	if err != nil {
		return nil, err // not p: a nil pointer in an interface is not nil
	}
	l.handlers.add(handlerID{h.Host.Name, h.Adapter}, p)
	l.cfg.Debug.announce(h.Adapter, Debuggee{PID: p.PID(), Path: binary.Path, Host: h.Host.Name, Runs: "endpoints"})
	return p, nil
}

// prepared returns a warm standby process, or nil. A host with a memory limit cannot use one,
// because the limit must be set at process start.
func (l *Launcher) prepared(h planning.Host, binary handler.Binary) *handler.Prepared {
	if h.Memory > 0 {
		return nil
	}
	return l.pool.Take(binary)
}

// Resolve describes an endpoint to its adapter, with resolved references.
func (l *Launcher) Resolve(ctx context.Context, h Handler, e host.Endpoint) (*adapterpb.Endpoint, error) {
	binary, err := l.binaryOf(h)
	if err != nil {
		return nil, err
	}
	confined, err := l.confinement(binary, e).Check(ctx, l.cfg.Resolver)
	if err != nil {
		return nil, err
	}
	properties, err := l.properties(ctx, binary, e.Name, e.Receive, e.Properties)
	if err != nil {
		return nil, fmt.Errorf("endpoint of %s: %w", e.Name, err)
	}
	out := &adapterpb.Endpoint{
		Name: e.Name, Receive: e.Receive, Properties: properties,
		PollEveryMs: e.PollEvery.Milliseconds(), MaxInFlight: int32(e.MaxInFlight), Ordered: e.Ordered,
		GrantedDirectories: confined.Directories, ConfinedPaths: confined.Paths, HoldsClaims: e.HoldsClaims,
	}
	if !e.Receive {
		l.cfg.Deployed.View(func(s *pb.State) {
			group, _ := l.cfg.Deployed.Group(s, h.Tenure.Group)
			out.FormerNames = planning.FormerPortNames(s, e.Name)
			out.MultiNode = planning.MultiNode(s, group)
		})
		return out, nil
	}
	stopped := false
	l.cfg.Ledger.View(func(s *pb.State) {
		stopped, out.FormerNames = planning.EndpointStopped(s, e.Name, true), planning.FormerNames(s, e.Name)
	})
	out.Paused = stopped || e.Paused(time.Now())
	if !e.ExplicitReads {
		out.OfferInlineMax = exchange.OfferInlineMax
	}
	held := ""
	if err := l.confirmSource(ctx, h, binary, e, properties); holdsLocation(err) {
		held, out.Paused = err.Error(), true
	} else if err != nil {
		return nil, fmt.Errorf("source of %s: %w", e.Name, err)
	}
	h.Hold(e.Name, held)
	return out, nil
}
