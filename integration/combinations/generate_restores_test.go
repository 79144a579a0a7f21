//go:build linux

package combinations

import "math/rand/v2"

// restoreGenerator builds one flow, from its last port back to its source.
type restoreGenerator struct {
	*batchGenerator
	// first is the port at the start of the path so far.
	first string
}

// generateRestores takes a backup while messages wait, delivers them, and then loses every disk. Each seed
// has a queue, a batch, a chain or a counter in turn, and the others by chance.
func generateRestores(seed uint64) scenario {
	g := &restoreGenerator{batchGenerator: &batchGenerator{generator: &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, hosts: []string{mainHost}}}}
	g.s = scenario{Nodes: pick(g.generator, 1, 1, 3), LowCPU: true}
	has := func(turn uint64) bool { return seed%4 == turn || g.chance(25) }
	queue, batch, chain, counter := has(0), has(1), has(2), has(3)
	g.addLastPort(batch)
	if counter {
		g.numberFiles()
		delete(get[tree](g.d, "counters", "file"), "per")
	}
	if chain {
		g.prependCall()
	}
	if queue {
		g.prependQueue()
	}
	g.addSource(!chain)
	g.s.Deployment = clone(g.d)
	g.addEvents(batch)
	return g.s
}

func (g *restoreGenerator) addLastPort(batch bool) {
	id, p := g.add(ports, pick(g.generator, "file", "ftp"), "out")
	g.port, g.first = id, id
	g.maybe(30, p, "in_doubt", "suspend")
	if batch {
		p["batch"] = tree{"format": "lines", "store": id, "max_age": "20s", "max_messages": pick(g.generator, 5, 100)}
		set(p, "endpoint.name", "{{filename}}")
	}
	if g.chance(40) {
		g.s.Lazy = []string{text(p, "at")}
	}
}

func (g *restoreGenerator) prependCall() {
	id, p := g.add(ports, "http", "lookup")
	p["response_steps"] = []any{clone(restoreStep)}
	p["response_to"] = list(g.first)
	g.maybe(50, p, "endpoint.idempotent", true)
	g.first = id
}

func (g *restoreGenerator) prependQueue() {
	id, p := g.add(ports, "queue", "to")
	reader := tree{"at": p["at"], "to": list(g.first), "max_in_flight": 2} // so that most messages have no fate
	g.maybe(60, reader, "endpoint.prefetch", 4)
	set(g.d, locations+"."+g.name("from"), reader)
	g.first = id
}

func (g *restoreGenerator) addSource(maySplit bool) {
	f := &flow{adapter: pick(g.generator, "file", "ftp"), splits: maySplit && g.chance(30)}
	id, l := g.add(locations, f.adapter, "in")
	f.sources, g.flows = []string{id}, []*flow{f}
	l["to"] = list(g.first)
	g.maybe(50, l, "endpoint.after_delivery", "keep")
	if f.splits {
		addStep(l, splitStep(1))
	}
}

func (g *restoreGenerator) addEvents(batch bool) {
	traffic := func(count int) event { return g.traffic(g.flows[0], count) }
	place := text(g.d, ports, g.port, "at")
	g.emit(traffic(5), event{Do: "progress"})
	g.emit(event{Do: "down", At: place}, traffic(12))
	if batch { // the backup must have an open batch, which grows afterward
		g.emit(event{Do: "gather"})
	} else {
		g.emit(event{Do: "settle"})
	}
	g.emit(event{Do: "backup"})
	g.emit(event{Do: "up", At: place}, traffic(6), event{Do: "progress"})
	g.emit(traffic(12), event{Do: "restore", After: 3})
	g.emit(traffic(5), event{Do: "progress"})
}
