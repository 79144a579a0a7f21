//go:build linux

package combinations

import (
	"math/rand/v2"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// crashSites are the calls in which a bad input crashes its adapter. Consecutive seeds cycle through them.
var crashSites = []struct{ source, call string }{
	{"file", "stage"}, {"file", "publish"}, {fragile, "open"}, {fragileBroker, "open"},
}

// generateCrashes sends bad inputs through one flow while another shares its host. The oracle does not
// count these crashes as faults, so they excuse no duplicate and no suspension of a good input.
func generateCrashes(seed uint64) scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, s: scenario{LowCPU: true}, hosts: []string{mainHost, "second"}}
	site := crashSites[(seed-crashSeeds)%uint64(len(crashSites))]
	if g.chance(40) {
		g.s.Nodes = 3
	}
	for _, host := range g.hosts {
		set(g.d, hosts+"."+host, tree{"clustered": true, "restart": tree{"max": 1}}) // the product's default
	}
	source := g.addCrashingFlow(site.source, site.call)
	neighbor, _ := g.addPlainFlow("file", pick(g, "file", fragile))
	g.s.Deployment = clone(g.d)

	good := event{Do: "put", At: source, Count: pick(g, 3, 12)}
	bad := event{Do: "put", At: source, Count: pick(g, 1, 1, 2, 6), Bad: true}
	g.emit(good, bad, good, event{Do: "put", At: text(neighbor, "at"), Count: 8})
	if g.s.Nodes > 1 && g.chance(40) {
		g.emit(event{Do: "move", At: mainHost, After: good.Count})
	}
	g.emit(event{Do: "progress"})
	return g.s
}

// addCrashingFlow returns the place of the flow's source.
func (g *generator) addCrashingFlow(adapter, call string) string {
	crashesAtPort := adapter == "file"
	destination := fragile
	if !crashesAtPort {
		destination = pick(g, "file", adapter)
	}
	l, p := g.addPlainFlow(adapter, destination)
	set(p, "retry.attempts", 0) // a good input must not need one
	g.maybe(40, p, "host", "second")
	g.maybe(40, p, "in_doubt", "suspend")
	ordered := adapter != fragileBroker && g.maybe(40, l, "ordered", true)
	if ordered {
		g.maybe(50, l, "on_failure", "hold")
	}
	if !crashesAtPort {
		set(l, "endpoint.crash_in", call)
		return text(l, "at")
	}
	set(p, "endpoint.crash_in", call)
	if !ordered && g.chance(30) {
		p[pick(g, "failed_to", "backup")], _ = g.add(ports, "file", "errors")
	}
	return text(l, "at")
}

func (g *generator) addPlainFlow(from, to string) (location, port tree) {
	id, port := g.add(ports, to, "out")
	_, location = g.add(locations, from, "in")
	location["to"] = list(id)
	return location, port
}

// crashesSource reports whether an input can never be read.
func crashesSource(in *input) bool {
	return in.size == badSize && strings.HasPrefix(in.source, fragile)
}

// checkHostSurvives reports an event that shows that a bad input has failed its host.
func (r *run) checkHostSurvives(e api.Event) {
	if e.Cause == "failure" && strings.Contains(e.Text, crashOutput) {
		r.report(failed, "a message has failed its host: %s", e.Text)
	}
}
