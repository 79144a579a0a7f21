//go:build linux

package combinations

import (
	"math/rand/v2"
	"slices"
)

// restoreStep replaces a response with its request, so the oracle expects the same content at every
// port of a chain. It fails unless the response has the number of that request.
var restoreStep = tree{
	"step": "transform", "when": `context["fairlead.response_port"] != ""`, "timeout": "5m",
	"with": tree{"input": "document", "output": "text", "program": `tostring as $n | $request_text | select(contains($n)) | rtrimstr("\n")`},
}

func generateChains(seed uint64) scenario {
	sources := []string{"http", "file", "mllp"}
	source := sources[(seed-chainSeeds)%uint64(len(sources))]
	g := &callGenerator{
		generator: &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, hosts: []string{mainHost}},
		f:         &flow{adapter: source, hl7: source == "mllp"},
	}
	g.s = scenario{Nodes: 3, LowCPU: true}
	if g.chance(35) {
		g.hosts = append(g.hosts, "second")
	}
	for range pick(g.generator, 1, 2) {
		g.addPort("http", "lookup")
	}
	g.addPort(source, "out")
	g.chainPorts()

	id, l := g.add(locations, source, "in")
	g.f.sources = []string{id}
	g.source = text(l, "at")
	l["to"] = list(g.f.ports[0])
	l["keep"] = "cluster"
	if !g.maybe(20, l, "ordered", true) {
		g.maybe(30, l, "max_in_flight", 1, 4)
	}
	if hasListener(source) {
		l["reply_from"] = g.f.ports[len(g.f.ports)-1]
		set(l, "endpoint.timeout", pick(g.generator, "3s", "10s"))
		if seed%2 == 0 {
			l["settle_after"] = "call"
		}
	}
	g.s.Deployment = clone(g.d)
	g.addEpisodes()
	g.s.Events = slices.DeleteFunc(g.s.Events, func(e event) bool { return e.Bad }) // they would end at the first call
	return g.s
}

// chainPorts sends each port's responses to the next one.
func (g *callGenerator) chainPorts() {
	for i, next := range g.f.ports[1:] {
		p := get[tree](g.d, ports, g.f.ports[i])
		p["response_steps"] = []any{clone(restoreStep)}
		if g.chance(50) {
			p["response_to"] = list(next)
		} else {
			p["response_routes"] = []any{tree{"name": "found", "when": `context["http.status"] == "200"`, "to": list(next)}}
		}
	}
}

// generateLookups has no keep setting. It has one node that restarts, or three with queue servers.
func generateLookups(seed uint64) scenario {
	source := []string{"file", "http", "ftp"}[(seed-lookupSeeds)%3]
	g := &callGenerator{
		generator: &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, hosts: []string{mainHost}},
		f:         &flow{adapter: source},
	}
	g.s = scenario{Nodes: 3, LowCPU: true}
	crash := event{Do: "kill", At: mainHost, Failover: true, LosesContent: true}
	interruption := pick(g.generator, event{Do: "drain", At: mainHost}, crash)
	if seed%4 == 0 {
		g.s.Nodes = 1
		crash = event{Do: "kill", At: mainHost}
		interruption = crash
	}
	lookups := pick(g.generator, 1, 1, 2)
	for range lookups + pick(g.generator, 0, 0, 1) {
		g.addPort("http", "lookup")
	}
	g.addPort("http", "out")
	g.chainPorts()
	for _, id := range g.f.ports[:lookups] {
		p := get[tree](g.d, ports, id)
		p["endpoint"] = tree{"method": "GET"}
		p["response_steps"] = []any{stampStep(id)}
	}
	last := g.f.ports[len(g.f.ports)-1]
	g.addPort("http", "out") // it has the result while the last port is down
	first := get[tree](g.d, ports, g.f.ports[0])
	first["response_to"] = list(append(texts(first, "response_to"), g.f.ports[len(g.f.ports)-1])...)

	id, l := g.add(locations, source, "in")
	g.f.sources = []string{id}
	g.source = text(l, "at")
	l["to"] = list(g.f.ports[0])
	if hasListener(source) {
		g.maybe(60, l, "reply_from", last)
		set(l, "endpoint.timeout", "3s")
	} else if !g.maybe(25, l, "ordered", true) {
		g.maybe(40, l, "max_in_flight", 1, 4)
	}
	g.s.Deployment = clone(g.d)

	put := event{Do: "put", At: g.source, Count: 8}
	place := text(g.d, ports, last, "at")
	g.emit(put)
	g.awaitOutcomes()
	g.emit(event{Do: "down", At: place}, put, event{Do: "settle"})
	g.emit(interruption)
	g.emit(event{Do: "up", At: place})
	g.awaitOutcomes()
	crash.After = 1 + g.rng.IntN(12)
	g.emit(put, put, crash)
	g.awaitOutcomes()
	return g.s
}

func isLookup(port tree) bool { return text(port, "endpoint", "method") == "GET" }

// hasCalls reports whether a port with response steps is not a lookup.
func hasCalls(d tree) bool {
	return slices.ContainsFunc(keys(get[tree](d, ports)), func(id string) bool {
		p := get[tree](d, ports, id)
		return p["response_steps"] != nil && !isLookup(p)
	})
}

func hasLookups(d tree) bool {
	return slices.ContainsFunc(keys(get[tree](d, ports)), func(id string) bool { return isLookup(get[tree](d, ports, id)) })
}

// chainFrom returns the destinations that a location's input reaches through a port and its responses.
func chainFrom(d, location tree, call target) (targets []target) {
	if !isLookup(call.port) {
		targets = append(targets, call)
	}
	settlesEarly := location["settle_after"] == "call"
	to := texts(call.port, "response_to")
	for _, route := range get[[]any](call.port, "response_routes") {
		to = append(to, texts(route.(tree), "to")...)
	}
	for _, id := range to {
		t := call
		t.port = get[tree](d, ports, id)
		t.queued = t.queued || settlesEarly
		t.names = slices.Concat(call.names, []string{nameOf(d, ports, id), ""})
		t.suspendsInDoubt = t.suspendsInDoubt || t.port["in_doubt"] == "suspend"
		targets = append(targets, chainFrom(d, location, t.throughBatch(nameOf(d, ports, id)))...)
	}
	return targets
}

// checkLastAnswer requires that every final answer of a chain is the response of its last port.
func (h *history) checkLastAnswer(in *input) *violation {
	isChain := h.anyTarget(in, func(t target) bool { return t.port["response_steps"] != nil })
	mayBeLost := h.currentPlan(in).location["keep"] != "cluster" && h.faultSince(in.put, isCrash)
	if isChain && !mayBeLost && h.replyPlace(in) != "" && slices.ContainsFunc(in.answers, func(a answer) bool { return !a.relayed }) {
		return &violation{untrue, in.String() + " got an answer other than the response of " + h.replyPlace(in)}
	}
	return nil
}
