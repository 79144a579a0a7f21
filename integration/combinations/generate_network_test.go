//go:build linux

package combinations

import "slices"

const (
	// In the network range, at least one seed in networkEvery uses http and mllp, and one in
	// sharedEvery has locations that run on every node.
	networkEvery = 2
	sharedEvery  = 3
	// sharedHost is not clustered.
	sharedHost = "everywhere"
)

// hasListener reports whether an adapter receives by listening. Those adapters also return responses.
func hasListener(adapter string) bool { return adapter == "http" || adapter == "mllp" }

// adaptFlow gives a new flow the features of the network range.
func (g *generator) adaptFlow(f *flow) {
	if g.shared && len(g.flows) == 0 {
		f.keeps, f.ordered = false, false
		if !isFolder(f.adapter) {
			f.adapter = "file"
		}
	}
	if !g.network {
		return
	}
	if g.chance(65) {
		f.adapter, f.keeps = pick(g, "http", "http", "mllp"), false
	}
	if g.steps && f.adapter == "mllp" { // steps work on lines, which an HL7 message does not have
		f.adapter = "http"
	}
	f.hl7 = f.adapter == "mllp" || !g.steps && g.chance(60)
}

func (g *generator) networkAdapter(f *flow) string {
	if f.hl7 && g.chance(50) {
		return "mllp"
	}
	return "http"
}

func (g *generator) listenerProperties(f *flow, l tree) {
	delete(l, "schedule")
	g.maybe(35, l, "keep", "cluster")
	g.maybe(70, l, "endpoint.timeout", "2s", "5s")
	if f.adapter == "http" {
		g.maybe(30, l, "endpoint.idempotency", tree{"required": true, "remember": "1h"})
	} else {
		g.maybe(30, l, "endpoint.remember", "1h")
	}
	if p := get[tree](g.d, ports, f.ports[0]); adapterOf(text(p, "at")) == f.adapter && p["backup"] == nil && !f.routed && !f.steps {
		g.maybe(50, l, "reply_from", f.ports[0])
	}
}

func (g *generator) networkPortProperties(p tree) {
	if adapterOf(text(p, "at")) == "mllp" {
		g.maybe(25, p, "endpoint.keep_open", false)
		return
	}
	g.maybe(50, p, "endpoint.idempotent", true)
	g.maybe(20, p, "endpoint.method", "PUT")
}

// share moves the first flow's sources, and most other locations that allow it, to sharedHost.
func (g *generator) share() {
	set(g.d, hosts+"."+sharedHost+".clustered", false)
	for _, id := range keys(get[tree](g.d, locations)) {
		l, first := get[tree](g.d, locations, id), slices.Contains(g.flows[0].sources, id)
		if first {
			delete(l, "schedule")
			delete(l, "keep")
			if isFolder(g.flows[0].adapter) {
				set(l, "endpoint.claim", true)
			}
		}
		if canShare(l) && (first || g.chance(70)) {
			l["host"] = sharedHost
		}
	}
}

// canShare reports whether a location may run on a host that is not clustered.
func canShare(l tree) bool {
	adapter, schedule := adapterOf(text(l, "at")), get[tree](l, "schedule")
	return (adapter == "queue" || hasListener(adapter) || get[bool](l, "endpoint", "claim")) &&
		l["ordered"] == nil && l["keep"] != "cluster" && l["claims"] == nil &&
		schedule["cron"] == nil && schedule["max_items"] == nil && schedule["max_bytes"] == nil
}

// otherHost returns a host to move a location to.
func (g *generator) otherHost(l tree) string {
	if g.shared && l["host"] != sharedHost && canShare(l) {
		return sharedHost
	}
	return pick(g, g.hosts...)
}
