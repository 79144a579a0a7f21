// Package deployed caches the current deployment in decoded form. The ledger stores the
// deployment as JSON. This package decodes each version once, and never while it holds the
// ledger's lock.
package deployed

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/expect"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/route"
)

// Ledger is the replica that holds the deployment.
type Ledger interface {
	View(fn func(*pb.State))
}

// Cache holds a replica's newest deployment. Safe for concurrent use.
type Cache struct {
	ledger     Ledger
	log        *slog.Logger
	refreshing sync.Mutex // taken before the ledger's lock
	decoding   sync.Mutex // may be taken under the ledger's lock
	newest     atomic.Pointer[Version]
	earlier    atomic.Pointer[Version] // see FindRetained
	retained   *retainedPins
}

// New returns a cache for the given replica.
func New(l Ledger, log *slog.Logger) *Cache {
	return &Cache{ledger: l, log: log, retained: &retainedPins{}}
}

// Version is one version of an application, or the union of all applications, with qualified
// names. It is shared and must not be modified.
type Version struct {
	Number     uint64
	Deployment *config.Deployment
	// Groups are sorted by name.
	Groups []config.Group
	// Paths is the result of [config.Deployment.PathProperties].
	Paths map[string][]config.PathProperty
	// Routes compiles the routes on first use, which takes a second for thousands of routes.
	Routes func() (*route.Table, error)
	// Expected returns the expectations of each location, by location name.
	Expected func() map[string][]Expectation

	stepIDs         stepIDs
	adapterDefaults adapterDefaults
	// narrowed has the results of ForGroup, by application.
	narrowed sync.Map
	// applications are the parts of a union, by name.
	applications map[string]*Version
	// ledgerVersion is the one at which a union was assembled. Raising it can set the inherited defaults.
	ledgerVersion uint32
}

// deploymentsIn returns the part of a state that decoding needs. It may be used outside the ledger's
// lock, because deployments are immutable.
func deploymentsIn(s *pb.State) *pb.State {
	return &pb.State{Version: s.GetVersion(), Deployments: slices.Clone(s.GetDeployments())}
}

// compare reports whether a union is older (-1) or newer (+1) than a state. v may be nil.
func (v *Version) compare(s *pb.State) int {
	if v == nil {
		return -1
	}
	return cmp.Or(cmp.Compare(v.Number, newestDeployment(s).GetVersion()), cmp.Compare(v.ledgerVersion, s.GetVersion()))
}

// Expectation is a rule together with the text that identifies it in the ledger.
type Expectation struct {
	Text string
	Rule *expect.Rule
}

// Expectations returns the expectations of each location in a deployment, by location name.
func Expectations(d *config.Deployment) map[string][]Expectation {
	all := map[string][]Expectation{}
	for name, l := range d.ReceiveLocations {
		for _, spec := range l.Expect {
			if rule, err := expect.Parse(spec); err == nil { // skip rules that only a newer version understands
				all[name] = append(all[name], Expectation{spec.Text(), rule})
			}
		}
	}
	return all
}

// View wraps the ledger's View for callbacks that use this cache. It decodes a new deployment
// before running the callback, because the ledger cannot renew leases while a callback runs.
func (c *Cache) View(fn func(*pb.State)) {
	for {
		stale := false
		c.ledger.View(func(s *pb.State) {
			if stale = c.isStale(s); !stale {
				fn(s)
			}
		})
		if !stale {
			return
		}
		c.refresh()
	}
}

func newestDeployment(s *pb.State) *pb.Deployment {
	if ds := s.GetDeployments(); len(ds) > 0 {
		return ds[len(ds)-1]
	}
	return nil
}

func (c *Cache) isStale(s *pb.State) bool {
	return newestDeployment(s) != nil && c.newest.Load().compare(s) < 0
}

// refresh decodes the current deployment, unless another caller has done so.
func (c *Cache) refresh() {
	c.refreshing.Lock()
	defer c.refreshing.Unlock()
	var stored *pb.State
	c.ledger.View(func(s *pb.State) {
		if c.isStale(s) {
			stored = deploymentsIn(s)
		}
	})
	if stored != nil {
		c.assemble(stored)
	}
}

// assemble builds the cluster's deployment. It decodes only the applications that have changed.
func (c *Cache) assemble(s *pb.State) *Version {
	c.decoding.Lock()
	defer c.decoding.Unlock()
	now := c.newest.Load()
	if now.compare(s) == 0 {
		return now
	}
	stored := ledger.Applications(s)
	applications := make(map[string]*Version, len(stored))
	for name, d := range stored {
		v := now.Application(name)
		if v == nil || v.Number != d.GetVersion() || now.ledgerVersion != s.GetVersion() {
			v = c.decode(d)
		}
		applications[name] = v
	}
	next := union(newestDeployment(s).GetVersion(), applications)
	next.ledgerVersion = s.GetVersion()
	if now.compare(s) < 0 {
		c.newest.Store(next)
	}
	return next
}

// decode decodes one application.
func (c *Cache) decode(from *pb.Deployment) *Version {
	d, err := config.DecodeStored(from)
	if err != nil {
		// A newer version accepted the deployment. This node runs none of it.
		c.log.Error("this deployment requires a newer version of Fairlead; upgrade this node", "deployment", from.GetVersion(), "error", err)
		d = &config.Deployment{Application: from.GetApplication()}
	}
	d = d.Qualified()
	return &Version{
		Number: from.GetVersion(), Deployment: d, Groups: d.Groups(), Paths: d.PathProperties(), Routes: sync.OnceValues(d.RouteTable),
		Expected: sync.OnceValue(func() map[string][]Expectation { return Expectations(d) }),
	}
}

// Newest returns the newest deployment decoded so far, or nil if there is none.
func (c *Cache) Newest() *Version { return c.newest.Load() }

// Now returns the state's current deployment, decoded, or nil if there is none. Call it only
// from a [Cache.View] callback.
func (c *Cache) Now(s *pb.State) *Version {
	if newestDeployment(s) == nil {
		return nil
	}
	if now := c.newest.Load(); now.compare(s) == 0 {
		return now
	}
	return c.assemble(s)
}

// Of is like Now, but returns only the deployment's configuration.
func (c *Cache) Of(s *pb.State) *config.Deployment {
	if now := c.Now(s); now != nil {
		return now.Deployment
	}
	return nil
}

// Pinned returns the adapters whose checksums the current deployment pins.
func (c *Cache) Pinned() (pins map[string]config.AdapterPin) {
	c.View(func(s *pb.State) {
		if d := c.Of(s); d != nil {
			pins = d.Adapters
		}
	})
	return pins
}

// GroupsOf returns the groups of the current deployment, sorted by name.
func (c *Cache) GroupsOf(s *pb.State) []config.Group {
	if now := c.Now(s); now != nil {
		return now.Groups
	}
	return nil
}

// Group returns one group of the current deployment.
func (c *Cache) Group(s *pb.State, name string) (config.Group, bool) {
	if now := c.Now(s); now != nil {
		return now.Group(name)
	}
	return config.Group{}, false
}

// Group returns one group.
func (v *Version) Group(name string) (config.Group, bool) {
	i, ok := slices.BinarySearchFunc(v.Groups, name, func(g config.Group, name string) int { return cmp.Compare(g.Name, name) })
	if !ok {
		return config.Group{}, false
	}
	return v.Groups[i], true
}

// Local returns the hosts that are not clustered, sorted by name.
func (v *Version) Local() []string {
	hosts := slices.Sorted(maps.Keys(v.Deployment.Hosts))
	return slices.DeleteFunc(hosts, func(name string) bool { return v.Deployment.Hosts[name].Clustered })
}
