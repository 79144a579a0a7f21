// Package selfcheck finds the reasons why this node could not run a group if it had to take over:
// a missing queue server, an adapter that no longer starts, a secret, variable, file or command that
// it cannot resolve, or settings that its operating system does not support.
//
// The check runs in the background, so that a status request never waits for a disk. It connects to
// nothing and runs no ${command:} program.
package selfcheck

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/builtin"
	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/internal/readiness"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

const (
	// interval is the time between checks while the ledger records no event.
	interval = 5 * time.Second
	// minInterval keeps a busy ledger from waking the checker for every commit.
	minInterval = 250 * time.Millisecond
	// checkTimeout limits an adapter's check of one endpoint.
	checkTimeout = 10 * time.Second
	// maxObstacles limits the size of the node's report.
	maxObstacles = 20
)

// Config configures a Checker.
type Config struct {
	Ledger   *ledger.Ledger
	Deployed *deployed.Cache
	Adapters *adapters.Binaries
	Resolver config.Resolver
	// HasQueueServer reports whether a queue server is enabled on this node.
	HasQueueServer func() bool
	Members        func() []membership.Member
	// CheckAddress returns why this node could not add a floating address, or nil.
	CheckAddress func(config.Address) error
}

// Checker checks this node against the running deployment. Safe for concurrent use.
type Checker struct {
	cfg       Config
	os        string
	obstacles atomic.Pointer[[]readiness.Obstacle]
	engines   atomic.Pointer[[]readiness.Obstacle] // the obstacles that are missing engines
}

// New returns a checker that finds nothing until Run is called.
func New(cfg Config) *Checker { return &Checker{cfg: cfg, os: runtime.GOOS} }

// Obstacles returns the result of the latest check. The caller must not modify it.
func (c *Checker) Obstacles() []readiness.Obstacle {
	if found := c.obstacles.Load(); found != nil {
		return *found
	}
	return nil
}

// Run checks after each cluster event and at regular intervals, until ctx is done.
func (c *Checker) Run(ctx context.Context) {
	changes, stop := c.cfg.Ledger.Changes()
	defer stop()
	tick := time.NewTicker(interval)
	defer tick.Stop()
	var current *needs
	var checked uint64 // the latest event at the time of the last check
	for pause.For(ctx, minInterval) {
		due := false
		select {
		case <-ctx.Done():
			return
		case <-changes:
		case <-tick.C:
			due = true
		}
		var version *deployed.Version
		var event uint64
		c.cfg.Deployed.View(func(s *pb.State) { version, event = c.cfg.Deployed.Now(s), ledger.LastEvent(s) })
		if version == nil || !due && event == checked {
			continue
		}
		now := basis{deployment: version.Number, mixed: c.mixedSystems()}
		now.adapters, _ = c.cfg.Adapters.Changes()
		if current == nil || current.basis != now {
			current = c.needsOf(ctx, version.Deployment, now.mixed)
			current.basis = now
			current.dropPinned(version, c.cfg.Adapters)
		}
		found := c.check(ctx, current)
		c.obstacles.Store(&found)
		checked = event
	}
}

// mixedSystems reports whether another member runs a different operating system.
func (c *Checker) mixedSystems() bool {
	return slices.ContainsFunc(c.cfg.Members(), func(m membership.Member) bool {
		return m.Role != "witness" && m.OS != "" && m.OS != c.os
	})
}

// groups is a set of group names.
type groups map[string]bool

// basis has the inputs of needs.
type basis struct {
	deployment, adapters uint64
	mixed                bool
}

// needs lists what a deployment's groups require of this node.
type needs struct {
	basis       basis
	queueServer groups
	engines     engineNeeds
	adapters    map[string]groups // by name, including the plugins that provide steps
	references  map[string]groups // by reference, such as ${env:HOME}
	unsupported map[string]groups // by the key that this operating system rejects
	addresses   []groupAddress
}

// dropPinned omits the groups that do not run an adapter's installed file, because they pin another.
func (n *needs) dropPinned(v *deployed.Version, binaries *adapters.Binaries) {
	for adapter, users := range n.adapters {
		installed, _ := binaries.Lookup(adapter)
		maps.DeleteFunc(users, func(group string, _ bool) bool {
			pin, pinned := v.PinsOf(group)[adapter]
			return pinned && !slices.Contains(pin.SHA256, installed.SHA256)
		})
		if len(users) == 0 {
			delete(n.adapters, adapter)
		}
	}
}

type groupAddress struct {
	config.Address
	group string
}

func add[K comparable](to map[K]groups, key K, group string) {
	if to[key] == nil {
		to[key] = groups{}
	}
	to[key][group] = true
}

// endpoint is a receive location or send port.
type endpoint struct {
	key, host, adapter string
	receive            bool
	properties         map[string]any
}

func endpointsOf(d *config.Deployment) (all []endpoint) {
	for name, l := range d.ReceiveLocations {
		all = append(all, endpoint{"receive_locations." + name, l.Host, l.Adapter, true, l.Endpoint})
	}
	for name, p := range d.SendPorts {
		all = append(all, endpoint{"send_ports." + name, p.Host, p.Adapter, false, p.Endpoint})
	}
	return slices.DeleteFunc(all, func(e endpoint) bool { return !d.Hosts[e.host].Clustered })
}

// needsOf collects the requirements. Adapters check the endpoints only if operating systems are
// mixed: otherwise the check at deployment time holds for this node, too.
func (c *Checker) needsOf(ctx context.Context, d *config.Deployment, mixed bool) *needs {
	n := &needs{
		queueServer: groups{},
		adapters:    map[string]groups{}, references: map[string]groups{}, unsupported: map[string]groups{},
	}
	binaries := c.cfg.Adapters.With(d.Adapters)
	facts, end := binaries.Facts()
	defer end()
	for _, e := range endpointsOf(d) {
		group := d.GroupOf(e.host)
		for _, reference := range config.ReferencesIn(e.properties) {
			add(n.references, reference, group)
		}
		binary, err := binaries.Lookup(e.adapter)
		if err != nil {
			continue // placement already accounts for a missing adapter
		}
		add(n.adapters, e.adapter, group)
		if binary.UsesQueueServer(e.receive, e.properties) {
			n.queueServer[group] = true
		}
		if mixed {
			for _, p := range c.rejected(ctx, facts.Adapters[e.adapter], e) {
				add(n.unsupported, e.key+".endpoint."+p.Property, group) // the problem's text may quote a secret
			}
		}
		for _, name := range binary.LocalPaths(e.receive) {
			if c.isForeignPath(ctx, e.properties[name]) {
				add(n.unsupported, e.key+".endpoint."+name, group)
			}
		}
	}
	n.engines = engineNeedsOf(d)
	stepsOf := d.StepsRunBy()
	for name, l := range d.ReceiveLocations {
		if l.Keep == config.KeepCluster {
			n.queueServer[d.GroupOf(l.Host)] = true
		}
		for _, step := range stepsOf(name) {
			add(n.adapters, cmp.Or(d.StepAdapters[step.Step], builtin.StepsPlugin), d.GroupOf(l.Host))
		}
		for _, reference := range config.ReferencesInSteps(stepsOf(name)) {
			add(n.references, reference, d.GroupOf(l.Host))
		}
	}
	for name, h := range d.Hosts {
		for _, a := range h.Address {
			n.addresses = append(n.addresses, groupAddress{a, d.GroupOf(name)})
		}
		if h.Clustered && h.Limits.Memory > 0 && c.os != "linux" {
			add(n.unsupported, "hosts."+name+".limits.memory", d.GroupOf(name))
		}
	}
	return n
}

// isForeignPath reports whether a value resolves to a path of another operating system. Placement
// cannot tell that for a reference.
func (c *Checker) isForeignPath(ctx context.Context, value any) bool {
	text, _ := value.(string)
	if !strings.HasPrefix(text, "${") {
		return false
	}
	path, err := config.Resolver{Secret: c.cfg.Resolver.Secret}.Text(ctx, text)
	_, ambiguous := localpath.AsUNC(path)
	system := localpath.SystemOf(path)
	return err == nil && !ambiguous && system != "" && system != localpath.ForOS(c.os)
}

// rejected returns the problems that this node's adapter finds in the endpoint's properties.
func (c *Checker) rejected(ctx context.Context, adapter config.AdapterFacts, e endpoint) []config.Problem {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	properties, err := config.Resolver{Secret: c.cfg.Resolver.Secret}.Resolve(ctx, e.properties)
	if err != nil || adapter.Check == nil {
		return nil // references are checked separately
	}
	problems, _ := adapter.Check(ctx, e.receive, properties) // a drill reports an adapter that does not start
	return problems
}

func (c *Checker) check(ctx context.Context, n *needs) (found []readiness.Obstacle) {
	const exclude = ", or leave the node out of possible_owners"
	if len(n.queueServer) > 0 && !c.cfg.HasQueueServer() {
		found = append(found, readiness.Obstacle{
			Groups: slices.Sorted(maps.Keys(n.queueServer)), Problem: "has no queue server",
			Remedy: "run `fairlead cluster set queue_server.enabled=true`" + exclude,
		})
	}
	for _, adapter := range slices.Sorted(maps.Keys(n.adapters)) {
		if err := c.cfg.Adapters.CheckChanged(ctx, adapter); err != nil {
			found = append(found, readiness.Obstacle{
				Groups: slices.Sorted(maps.Keys(n.adapters[adapter])), Problem: err.Error(),
				Remedy: "restart that node to load the new file, or restore the old one",
			})
		}
	}
	engines := n.engines.check(c.cfg.Resolver.CommandDir)
	c.engines.Store(&engines)
	found = append(found, engines...)
	unresolved := map[string]groups{} // by error, because one missing key affects every secret
	for reference, needed := range n.references {
		if err := c.cfg.Resolver.CheckReference(ctx, reference); err != nil {
			for group := range needed {
				add(unresolved, err.Error(), group)
			}
		}
	}
	for _, why := range slices.Sorted(maps.Keys(unresolved)) {
		found = append(found, readiness.Obstacle{
			Groups: slices.Sorted(maps.Keys(unresolved[why])), Problem: "cannot resolve a reference (" + why + ")", Remedy: "fix it on that node" + exclude,
		})
	}
	for _, key := range slices.Sorted(maps.Keys(n.unsupported)) {
		found = append(found, readiness.Obstacle{
			Groups: slices.Sorted(maps.Keys(n.unsupported[key])), Problem: fmt.Sprintf("runs %s, where %s is not valid", c.os, key),
			Remedy: "change that setting" + exclude,
		})
	}
	found = append(found, c.checkAddresses(n.addresses)...)
	return found[:min(len(found), maxObstacles)]
}

func (c *Checker) checkAddresses(addresses []groupAddress) (found []readiness.Obstacle) {
	failing := map[string]groups{}
	for _, a := range addresses {
		if err := c.cfg.CheckAddress(a.Address); err != nil {
			add(failing, fmt.Sprintf("cannot add address %s (%v)", a.IP, err), a.group)
		}
	}
	for _, problem := range slices.Sorted(maps.Keys(failing)) {
		found = append(found, readiness.Obstacle{
			Groups: slices.Sorted(maps.Keys(failing[problem])), Problem: problem, Remedy: "fix that, or leave the node out of possible_owners",
		})
	}
	return found
}
