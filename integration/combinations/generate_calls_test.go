//go:build linux

package combinations

import "math/rand/v2"

// callKinds are the flows that consecutive seeds cycle through.
var callKinds = []struct {
	source string
	// replies: the sender gets the first port's response.
	replies bool
}{{"http", true}, {"mllp", true}, {polledAPI, false}, {"mllp", false}, {"http", false}, {polledAPI, false}}

type callGenerator struct {
	*generator
	f *flow
	// source is the place of the inputs.
	source string
}

func generateCalls(seed uint64) scenario {
	kind := callKinds[(seed-callSeeds)%uint64(len(callKinds))]
	g := &callGenerator{
		generator: &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, hosts: []string{mainHost}},
		f:         &flow{adapter: kind.source, hl7: kind.source == "mllp"},
	}
	g.s = scenario{Nodes: 3, LowCPU: true, Strict: true}
	if g.chance(35) {
		g.hosts = append(g.hosts, "second")
	}
	g.addPorts(kind.replies)
	g.addSource(kind.replies)
	g.s.Deployment = clone(g.d)
	g.addEpisodes()
	return g.s
}

func (g *callGenerator) addPorts(replies bool) {
	protocol, role := "http", "out"
	if g.f.hl7 {
		protocol = "mllp"
	}
	if replies && g.chance(75) {
		role = serviceRole
	}
	g.addPort(protocol, role)
	for range pick(g.generator, 1, 1, 2) {
		g.addPort(pick(g.generator, "file", "file", "file", "ftp", protocol), "out")
	}
}

func (g *callGenerator) addPort(adapter, role string) {
	id, p := g.add(ports, adapter, role)
	p["host"] = pick(g.generator, g.hosts...)
	if hasListener(adapter) {
		g.networkPortProperties(p)
	}
	g.f.ports = append(g.f.ports, id)
}

func (g *callGenerator) addSource(replies bool) {
	id, l := g.add(locations, g.f.adapter, "in")
	g.f.sources, g.source, l["to"] = []string{id}, text(l, "at"), list(g.f.ports...)
	if !g.maybe(20, l, "ordered", true) {
		g.maybe(30, l, "max_in_flight", 2, 4)
	}
	if g.f.adapter == polledAPI {
		set(l, "schedule.every", "300ms")
		set(l, "endpoint.paging", pick(g.generator, pagings...))
		g.maybe(70, l, "endpoint.paging.resume", true)
		return
	}
	g.maybe(30, l, "keep", "cluster")
	set(l, "endpoint.timeout", pick(g.generator, "3s", "10s"))
	if replies {
		l["reply_from"] = g.f.ports[0]
	}
}

func (g *callGenerator) addEpisodes() {
	g.sendMixed(4)
	g.awaitOutcomes()
	episodes := []func(){g.failOver, pick(g.generator, g.failOver, g.loseDestination, g.loseDestination, g.maintain)}
	for _, i := range g.rng.Perm(len(episodes)) {
		if g.f.adapter == polledAPI && g.chance(60) {
			g.emit(event{Do: "purge", At: g.source, Count: pick(g.generator, 1, pageSize+2)})
		}
		episodes[i]()
		g.awaitOutcomes()
	}
	if isSender(g.source) {
		g.emit(event{Do: "repeat", At: g.source}, event{Do: "answers"})
	}
}

// sendMixed sends bad inputs between two runs of good ones.
func (g *callGenerator) sendMixed(count int) {
	good := event{Do: "put", At: g.source, Count: count, HL7: g.f.hl7, Size: pick(g.generator, 0, 0, 2000)}
	g.emit(good, event{Do: "put", At: g.source, Count: pick(g.generator, 2, 5), HL7: g.f.hl7, Bad: true}, good)
}

func (g *callGenerator) awaitOutcomes() {
	if isSender(g.source) {
		g.emit(event{Do: "answers"})
	}
	g.emit(event{Do: "progress"})
}

func (g *callGenerator) crash() event {
	e := event{Do: "kill", At: pick(g.generator, mainHost, pick(g.generator, g.hosts...)), Part: pick(g.generator, "", "", "runtime")}
	e.Failover = e.Part == ""
	return e
}

func (g *callGenerator) failOver() {
	g.sendMixed(6)
	g.sendMixed(6)
	e := g.crash()
	if g.f.adapter == polledAPI && g.chance(25) {
		e.Step = pageStep
	} else if g.chance(60) {
		e.Step = replyStep
	} else {
		e.After = 1 + g.rng.IntN(12)
	}
	g.emit(e)
}

// loseDestination leaves inputs at only some of their destinations, often across a failover.
func (g *callGenerator) loseDestination() {
	place := text(g.d, ports, pick(g.generator, g.f.ports...), "at")
	g.emit(event{Do: "down", At: place})
	g.sendMixed(2)
	g.emit(event{Do: "settle"})
	if g.chance(60) {
		g.emit(g.crash())
	}
	g.emit(event{Do: "up", At: place})
}

func (g *callGenerator) maintain() {
	g.sendMixed(10)
	g.emit(event{Do: pick(g.generator, "move", "drain", "restart"), At: pick(g.generator, g.hosts...), After: 1})
}
