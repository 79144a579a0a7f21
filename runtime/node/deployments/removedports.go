package deployments

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/cespare/xxhash/v2"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// portRemovals decides and describes what happens to the messages of removed send ports.
type portRemovals struct {
	after       *config.Deployment
	command     *pb.Deploy
	undecided   ledger.Undecided
	deployments []*pb.Deployment // immutable once they are in the ledger
	// was and now are the successors of removed ports, before and after the command.
	was, now map[string]string
}

func (dp *Deployer) portRemovals(c *pb.Deploy, after *config.Deployment) portRemovals {
	r := portRemovals{after: after, command: c, undecided: dp.cfg.Ledger.Undecided()}
	var was, now ledger.Ports
	dp.cfg.Ledger.View(func(s *pb.State) {
		was, now, r.deployments = ledger.PortsOf(s), ledger.PortsAfter(s, c), slices.Clone(s.GetDeployments())
	})
	r.was, r.now = successors(was, after.ApplicationName()), successors(now, after.ApplicationName())
	return r
}

// successors maps an application's removed ports to the ports that the ledger gives their messages.
func successors(ports ledger.Ports, application string) map[string]string {
	all := map[string]string{}
	for name, d := range ports.DestinationsOf(application) {
		for _, old := range d.Renamed {
			if appname.Of(old) == application {
				all[old] = name
			}
		}
	}
	return all
}

// separateAccounts keeps the messages of a removed port from a port with the same destination but
// other credentials. The ledger compares only destinations, and replicas of every version must
// agree. So the command lists the removed port once more, in a way that rules out a rename.
func (r portRemovals) separateAccounts(credentials func(config.SendPort) map[string]any) {
	last := sync.OnceValue(r.lastDeployed)
	delivered := sync.OnceValue(r.deliveredPorts)
	for old, name := range r.now {
		latest := cmp.Or(r.was[old], old)
		if latest == name {
			continue
		}
		if p, known := last()[latest]; known && reflect.DeepEqual(credentials(p), credentials(r.after.SendPorts[name])) {
			continue
		}
		r.command.Destinations[old] = &pb.Destination{Written: xxhash.Sum64String(old)} // no other port has it
		if delivered()[old] {
			// Ports that share a destination each send a copy, so this one's deliveries do not count for the other.
			r.command.Destinations[old] = r.command.Destinations[name]
		}
	}
}

// lastDeployed returns the latest settings of each port in the application's retained deployments.
func (r portRemovals) lastDeployed() map[string]config.SendPort {
	all := map[string]config.SendPort{}
	for _, stored := range r.deployments {
		if ledger.ApplicationOf(stored) != r.after.ApplicationName() {
			continue
		}
		if d, err := config.DecodeDeployment(stored.GetParsed()); err == nil { // unknown credentials match none
			maps.Copy(all, d.Qualified().SendPorts)
		}
	}
	return all
}

// deliveredPorts returns the ports that have delivered a message that other ports still need.
func (r portRemovals) deliveredPorts() map[string]bool {
	all := map[string]bool{}
	for item := range r.undecided.OldestFirst() {
		for _, port := range item.Fate.GetDelivered() {
			all[port] = true
		}
	}
	return all
}

// effects describes each removed port. records has the record of each location that stays.
func (r portRemovals) effects(before *config.Deployment, records map[string]string) (effects []string) {
	stays := map[string]bool{}
	for _, record := range records {
		stays[record] = true
	}
	kept, rerouted, suspended := map[string]int{}, map[string]int{}, map[string]int{}
	for item := range r.undecided.OldestFirst() {
		f := item.Fate
		for _, port := range f.GetPending() {
			switch next, name := r.now[port], cmp.Or(r.was[port], port); {
			case !stays[item.Record] || f.GetState() == pb.Fate_DISCARDED:
			case next != "" && !slices.Contains(f.GetPending(), next) && !slices.Contains(f.GetDelivered(), next):
				kept[name]++
			case exchange.IsEarly(f):
				rerouted[name]++
			default:
				suspended[name]++
			}
		}
	}
	add := func(format string, args ...any) { effects = append(effects, fmt.Sprintf(format, args...)) }
	messages := func(n int) string { return count(n, "1 waiting message", "%d waiting messages") }
	for _, name := range slices.Sorted(maps.Keys(before.SendPorts)) {
		if _, deployed := r.after.SendPorts[name]; deployed {
			continue
		}
		next := r.now[name]
		_, existed := before.SendPorts[next]
		switch {
		case existed && kept[name] > 0:
			add("send port %s is removed; %s has the same destination, and takes over its %s", name, next, messages(kept[name]))
		case kept[name] > 0:
			add("send port %s is renamed to %s and keeps its %s", name, next, messages(kept[name]))
		case !existed && next != "" && before.BatchPortOf(name, false) == "":
			add("send port %s is renamed to %s", name, next)
		}
		if n := rerouted[name]; n > 0 {
			add("send port %s is removed; %s will be routed again", name, messages(n))
		}
		if n := suspended[name]; n > 0 {
			add("send port %s is removed; %s will be suspended; to rename a port instead, keep its destination and credentials", name, messages(n))
		}
	}
	return effects
}

// backlogEffects counts the messages that wait for a removed or renamed port but are not routed yet.
// They follow the new deployment, like the messages that arrive after it.
func (dp *Deployer) backlogEffects(ctx context.Context, r portRemovals, before *config.Deployment) (effects []string) {
	isRemoved := func(port string) bool {
		_, deployed := r.after.SendPorts[port]
		return !deployed
	}
	if !slices.ContainsFunc(slices.Collect(maps.Keys(before.SendPorts)), isRemoved) {
		return nil
	}
	status, err := dp.cfg.Status(ctx)
	if err != nil {
		return []string{fmt.Sprintf("messages that are not routed yet will follow the new deployment, but cannot be counted: %v", err)}
	}
	for _, l := range status.ReceiveLocations {
		now, stays := r.after.ReceiveLocations[l.Name]
		ports := slices.Concat(before.ReceiveLocations[l.Name].To, slices.Collect(maps.Keys(l.WaitingFor)))
		if n := l.Undelivered - l.PickedUp; n > 0 && stays && slices.ContainsFunc(ports, isRemoved) {
			waiting := count(n, "1 waiting message is", "%d waiting messages are")
			if l.BacklogUnknown {
				waiting = "at least " + waiting
			}
			effects = append(effects, fmt.Sprintf("location %s: %s not routed yet, and will go to %s",
				l.Name, waiting, cmp.Or(strings.Join(now.To, ", "), "the ports of the new routes")))
		}
	}
	return effects
}
