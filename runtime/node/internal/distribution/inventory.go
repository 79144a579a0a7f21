package distribution

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// inventory tells who has and who uses each binary.
type inventory struct {
	cluster

	// users lists the applications that run or lack each binary.
	users map[key][]string
}

func (d *Distributor) deployment() (now *deployed.Version) {
	d.cfg.Deployed.View(func(s *pb.State) { now = d.cfg.Deployed.Now(s) })
	return now
}

func (d *Distributor) inventory() inventory { return newInventory(d.cluster(), d.deployment()) }

func newInventory(c cluster, now *deployed.Version) inventory {
	inv := inventory{cluster: c, users: map[key][]string{}}
	for _, application := range now.Applications() {
		for adapter := range application.HostsByAdapter() {
			pinned := application.Adapters[adapter].SHA256
			sums := c.chosen(adapter, pinned)
			if len(sums) == 0 {
				sums = pinned
			}
			for _, sum := range sums {
				k := key{adapter, sum}
				inv.users[k] = append(inv.users[k], application.ApplicationName())
			}
		}
	}
	return inv
}

// chosen returns the distinct checksums that the members would run.
func (c cluster) chosen(adapter string, pinned []string) (sums []string) {
	for _, n := range c.members() {
		if a := ledger.AdapterOn(n.Session, adapter, pinned); a != nil && !slices.Contains(sums, a.GetSha256()) {
			sums = append(sums, a.GetSha256())
		}
	}
	return sums
}

// AdapterVersions implements api.AdapterVersionLister.
func (d *Distributor) AdapterVersions(ctx context.Context) ([]apitypes.AdapterVersion, error) {
	installed := config.Pins{}
	for _, name := range d.cfg.Adapters.Installed() {
		installed[name] = config.AdapterPin{}
	}
	d.Prepare(ctx, installed) // nodes that have just started do not list them all yet
	inv := d.inventory()
	listed := map[key]bool{}
	for _, k := range d.needed(time.Now()) {
		if inv.pushOf(k) != nil || len(inv.users[k]) > 0 {
			listed[k] = true
		}
	}
	for _, n := range inv.members() {
		for _, a := range slices.Concat(n.GetAdapters(), n.GetAdapterStore().GetBinaries()) {
			listed[key{a.GetName(), a.GetSha256()}] = true
		}
	}
	all := []apitypes.AdapterVersion{}
	for k := range listed {
		all = append(all, inv.describe(k))
	}
	slices.SortFunc(all, func(a, b apitypes.AdapterVersion) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), a.Pushed.Compare(b.Pushed), cmp.Compare(a.Version, b.Version), cmp.Compare(a.SHA256, b.SHA256))
	})
	return all, nil
}

func (inv inventory) describe(k key) apitypes.AdapterVersion {
	push := inv.pushOf(k)
	v := apitypes.AdapterVersion{
		Name: k.name, SHA256: k.sum, Version: push.GetVersion(), Platform: push.GetPlatform(),
		UsedBy: api.List(inv.users[k]), Nodes: []string{},
	}
	if push != nil {
		v.Pushed = time.UnixMilli(push.GetAtMs()).UTC()
	}
	for _, n := range inv.members() {
		if n.has(k) {
			v.Nodes = append(v.Nodes, n.GetNode())
			v.Version = ledger.AdapterOn(n.Session, k.name, []string{k.sum}).GetVersion()
			v.Platform = cmp.Or(v.Platform, n.GetAdapterStore().GetPlatform())
			v.Installed = v.Installed || ledger.AdapterOn(n.Session, k.name, nil).GetSha256() == k.sum
		} else if gap, expected := inv.gapOn(n, k); expected {
			v.Missing = append(v.Missing, gap)
		}
	}
	return v
}

// gapOn explains why a node lacks a binary. It returns false if the node is not meant to get it.
func (c cluster) gapOn(n node, k key) (gap apitypes.AdapterGap, expected bool) {
	store := n.GetAdapterStore()
	gap.Node = n.GetNode()
	switch {
	case store.GetProblems()[k.sum] != "":
		gap.State = apitypes.AdapterFailed
		gap.Reason = store.GetProblems()[k.sum]
	case !fits(c.pushOf(k), store.GetPlatform()):
		return gap, false
	case !store.GetAcceptsPushes():
		gap.State = apitypes.AdapterDisallowed
		gap.Reason = "its node file does not set node.adapter_push"
	case slices.ContainsFunc(c.nodes, func(other node) bool { return other.has(k) }):
		gap.State = apitypes.AdapterFetching
		gap.Reason = "it has not fetched the binary yet"
	default:
		gap.State = apitypes.AdapterFailed
		gap.Reason = "no running node can supply the binary"
	}
	return gap, true
}

// Missing returns the pins in use that no member satisfies, or that a possible owner still has to.
func (d *Distributor) Missing() []apitypes.MissingAdapter { return d.cluster().missing(d.deployment()) }

func (c cluster) missing(now *deployed.Version) (all []apitypes.MissingAdapter) {
	for _, application := range now.Applications() {
		if len(application.Adapters) == 0 {
			continue
		}
		hosts := application.HostsByAdapter()
		for _, k := range keysOf(application.Adapters) {
			if len(hosts[k.name]) == 0 {
				continue
			}
			pinned := application.Adapters[k.name].SHA256
			m := apitypes.MissingAdapter{
				Name: k.name, SHA256: k.sum, Version: c.pushOf(k).GetVersion(), Application: application.ApplicationName(),
				Everywhere: len(c.chosen(k.name, pinned)) == 0,
			}
			for _, n := range c.members() {
				mayOwn := slices.ContainsFunc(hosts[k.name], func(host string) bool {
					owners := application.Hosts[host].PossibleOwners
					return len(owners) == 0 || slices.Contains(owners, n.GetNode())
				})
				needs := mayOwn && ledger.AdapterOn(n.Session, k.name, pinned) == nil
				if gap, expected := c.gapOn(n, k); needs && expected {
					m.Gaps = append(m.Gaps, gap)
				}
			}
			if m.Everywhere || len(m.Gaps) > 0 {
				all = append(all, m)
			}
		}
	}
	return all
}
