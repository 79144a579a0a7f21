//go:build linux

package combinations

import (
	"math/rand/v2"

	"github.com/fairlead-io/fairlead/integration/servers"
)

func generateObjects(seed uint64) scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, s: scenario{LowCPU: true}, hosts: []string{mainHost, "second"}}
	adapter := servers.ObjectAdapters[seed%2]
	ends := [][2]string{{adapter, adapter}, {adapter, "file"}, {"file", adapter}}[(seed-objectSeeds)/2%3]
	if g.chance(15) {
		g.s.Nodes = 3
	}
	f := &flow{adapter: ends[0], keeps: g.chance(25), ordered: g.chance(25)}
	f.splits = !f.keeps && g.chance(20)
	g.flows = []*flow{f}
	for range pick(g, 1, 1, 2) {
		f.ports = append(f.ports, g.addObjectPort(f, ends[1]))
	}
	f.sources = []string{g.addObjectLocation(f)}
	g.s.Deployment = clone(g.d)
	g.killAtRequest(f)
	episodes := []func(*flow){g.killAtRequest, g.editIdle, g.underLoad, g.whileBlocked, g.whileBlocked}
	if !f.splits {
		episodes = append(episodes, g.replaceKept)
	}
	if !f.ordered { // objects of the same second are sorted by name
		episodes = append(episodes, g.repeatNames)
	}
	for range 2 {
		pick(g, episodes...)(f)
	}
	return g.s
}

func (g *generator) addObjectPort(f *flow, adapter string) string {
	id, p := g.add(ports, adapter, "out")
	g.portSettings(f, p)
	if !f.splits && g.maybe(55, p, "endpoint.name", sourceName(f.adapter)) {
		g.resolveConflicts(70, p)
	}
	if isBucket(adapter) {
		g.maybe(30, p, "endpoint.content_type", "text/plain")
		g.maybe(30, p, "endpoint.metadata.origin", "{{filename}}")
		if onConflict(p) == "" { // a write-only port does not report what it replaces
			g.maybe(20, p, "endpoint.write_only", true)
		}
	}
	if g.chance(25) {
		g.s.Lazy = append(g.s.Lazy, text(p, "at"))
	}
	if !f.ordered && g.chance(20) {
		p["backup"], _ = g.add(ports, "file", "backup")
		g.maybe(50, p, "backup_after", "300ms")
	}
	return id
}

func (g *generator) addObjectLocation(f *flow) string {
	id, l := g.add(locations, f.adapter, "in")
	l["to"], l["ordered"] = list(f.ports...), f.ordered
	set(l, "schedule.every", "300ms")
	g.maybe(10, l, "delivery", "at-least-once")
	g.maybe(15, l, "schedule.max_items", 7)
	g.folderProperties(f, l)
	set(l, "endpoint.retake_interval", nil) // a round of objects can take longer than the interval
	if isBucket(f.adapter) {
		set(l, "endpoint.claim", nil)
	}
	if f.splits {
		addStep(l, splitStep(1))
	}
	return id
}

// killAtRequest kills a process after the server has carried out a request, and before it responds.
func (g *generator) killAtRequest(f *flow) {
	var steps []string
	if isBucket(f.adapter) {
		steps = append(steps, servers.ObjectRead, servers.ObjectDelete)
	}
	if isBucket(adapterOf(text(g.d, ports, f.ports[0], "at"))) {
		steps = append(steps, servers.ObjectStage, servers.ObjectPublish, servers.ObjectPublish)
	}
	g.emit(g.traffic(f, 12), event{Do: "kill", At: mainHost, Part: pick(g, "", "runtime", "adapters"), Step: pick(g, steps...)})
}
