package deployments

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// adapterGaps returns a warning for each adapter that is missing on a node that may run its
// hosts, or that differs between nodes.
func (dp *Deployer) adapterGaps(d *config.Deployment) (gaps []string) {
	members := map[string]map[string]*pb.AdapterInfo{} // by node and adapter
	dp.cfg.Ledger.View(func(s *pb.State) {
		for name, session := range planning.NewestSessions(s) {
			if session.GetRole() == "witness" {
				continue
			}
			members[name] = map[string]*pb.AdapterInfo{}
			for _, a := range session.GetAdapters() { // they are replaced, never modified
				members[name][a.GetName()] = a
			}
			for adapter, pin := range d.Adapters {
				if a := ledger.AdapterOn(session, adapter, pin.SHA256); a != nil {
					members[name][adapter] = a
				}
			}
		}
	})
	return gapsOf(d, members)
}

func gapsOf(d *config.Deployment, members map[string]map[string]*pb.AdapterInfo) (gaps []string) {
	lacking, used := map[string][]string{}, map[string]map[string]bool{} // hosts by gap, nodes by adapter
	for _, g := range d.Groups() {
		for _, adapter := range g.Adapters {
			for _, node := range slices.Sorted(maps.Keys(members)) {
				if len(g.PossibleOwners) > 0 && !slices.Contains(g.PossibleOwners, node) {
					continue
				}
				a := members[node][adapter]
				pins := g.Pins[adapter]
				switch {
				case a == nil:
					gap := fmt.Sprintf("adapter %s is missing on %s", adapter, node)
					lacking[gap] = append(lacking[gap], g.Hosts...)
				case len(pins) > 0 && !slices.Contains(pins, a.GetSha256()):
					gap := fmt.Sprintf("adapter %s does not match the pinned checksum on %s", adapter, node)
					lacking[gap] = append(lacking[gap], g.Hosts...)
				default:
					if used[adapter] == nil {
						used[adapter] = map[string]bool{}
					}
					used[adapter][node] = true
				}
			}
		}
	}
	for _, gap := range slices.Sorted(maps.Keys(lacking)) {
		gaps = append(gaps, gap+", which cannot run "+someOf(lacking[gap]))
	}
	for _, adapter := range slices.Sorted(maps.Keys(used)) {
		if text := differing(adapter, slices.Sorted(maps.Keys(used[adapter])), members); text != "" {
			gaps = append(gaps, text)
		}
	}
	return gaps
}

// differing describes how an adapter differs between nodes, or returns "".
func differing(adapter string, nodes []string, members map[string]map[string]*pb.AdapterInfo) string {
	builds := map[string][]string{} // nodes by build
	versions, systems := map[string]bool{}, map[localpath.System]bool{}
	for _, node := range nodes {
		a := members[node][adapter]
		builds[a.GetVersion()+" "+a.GetSha256()] = append(builds[a.GetVersion()+" "+a.GetSha256()], node)
		versions[a.GetVersion()], systems[localpath.ForOS(a.GetOs())] = true, true
	}
	if len(versions) < 2 && len(builds) <= len(systems) { // each system needs its own build
		return ""
	}
	var parts []string
	for _, build := range slices.Sorted(maps.Keys(builds)) {
		version, sum, _ := strings.Cut(build, " ")
		if len(versions) < len(builds) { // different builds share a version
			version += " (SHA-256 " + sum[:min(len(sum), 12)] + ")"
		}
		parts = append(parts, version+" on "+strings.Join(builds[build], ", "))
	}
	return fmt.Sprintf("adapter %s differs: %s", adapter, strings.Join(parts, "; "))
}

// someOf lists hosts, abbreviating a long list.
func someOf(hosts []string) string {
	const maxListed = 3
	word := "host "
	if len(hosts) > 1 {
		word = "hosts "
	}
	if more := len(hosts) - maxListed; more > 0 {
		return fmt.Sprintf("%s%s and %d more", word, strings.Join(hosts[:maxListed], ", "), more)
	}
	return word + strings.Join(hosts, ", ")
}
