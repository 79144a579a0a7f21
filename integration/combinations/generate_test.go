//go:build linux

package combinations

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// generator builds the scenario of a seed.
type generator struct {
	rng *rand.Rand
	s   scenario
	// d is the deployment after the events generated so far, and before the one before it.
	d, before tree
	serial    int
	flows     []*flow
	hosts     []string
	// steps: the flows that can have steps do.
	steps bool
	// tables: the first flow reads a table, and many ports write to one.
	tables bool
	// network: flows use http and mllp. shared: locations run on every node.
	network, shared bool
}

// flow is a set of sources of one adapter and the ports that they send to.
type flow struct {
	adapter string
	// sources and ports are IDs in the deployment.
	sources, ports []string
	// keeps: the sources keep their items in at least one deployment.
	keeps, ordered, routed bool
	// steps: its files have several lines. byLine: it may have steps that treat lines differently,
	// and so always splits into single lines. encrypts: it may have steps that encrypt.
	steps, byLine, encrypts bool
	// hl7: its inputs are HL7 messages, so it can use mllp.
	hl7 bool
	// splits: its files have several lines, and its steps never change. doneFiles: its partners rely
	// on how its locations treat done files.
	splits, doneFiles bool
}

// generateFlows generates the basic and network ranges.
func generateFlows(seed uint64) scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, steps: seed%stepsEvery == stepsEvery-1}
	g.tables = seed%tablesEvery == tablesEvery-1
	if seed >= networkSeeds {
		g.network = seed%networkEvery == 0 || g.steps && g.chance(50) // seeds with steps are odd
		g.shared = seed%sharedEvery == 0
	}
	if g.chance(12) || g.shared && g.chance(80) {
		g.s.Nodes = 3
	}
	g.addHosts()
	g.addFlow()
	if g.chance(35) {
		g.addFlow()
	}
	if g.shared {
		g.share()
	}
	g.maybe(5, g.d, "adapters.file.sha256", list(fileChecksum))
	g.s.Deployment = clone(g.d)
	g.addEvents()
	if sharesClaims(g.s.Deployment) && g.chance(70) { // otherwise it is probably refused
		for id := range get[tree](g.s.Deployment, locations) {
			if contents := text(g.s.Deployment, locations, id, "claims"); contents != "" {
				set(g.s.Deployment, locations+"."+contents+".endpoint.after_delivery", "keep")
			}
		}
	}
	return g.s
}

func (g *generator) chance(percent int) bool { return g.rng.IntN(100) < percent }

func pick[T any](g *generator, from ...T) T { return from[g.rng.IntN(len(from))] }

// maybe sets a key to one of the values with the given probability, and reports whether it did.
func (g *generator) maybe(percent int, t tree, path string, values ...any) bool {
	if !g.chance(percent) {
		return false
	}
	set(t, path, pick(g, values...))
	return true
}

// name returns a unique name.
func (g *generator) name(prefix string) string {
	g.serial++
	return fmt.Sprint(prefix, g.serial)
}

// add defines an endpoint at a new place, and returns its ID and its settings.
func (g *generator) add(section, adapter, role string) (string, tree) {
	id := g.name(role)
	set(g.d, section+"."+id, tree{"at": adapter + "-" + id})
	return id, get[tree](g.d, section, id)
}

func (g *generator) addHosts() {
	g.hosts = []string{mainHost}
	if g.chance(55) {
		g.hosts = append(g.hosts, "second")
	}
	nodes := []string{"node-a", "node-b", "node-c"}[:max(g.s.Nodes, 1)]
	for _, name := range g.hosts {
		h := tree{}
		g.maybe(30, h, "drain_timeout", "2s", "10s")
		g.maybe(15, h, "standby", "warm", "cold")
		g.maybe(8, h, "limits.memory", 1<<30)
		g.maybe(8, h, "restart", tree{"max": 50, "within": "1m"})
		g.maybe(8, h, "failover", tree{"max": 10, "within": "1m", "retry_after": "2s"})
		g.maybe(8, h, "possible_owners", list(nodes...))
		if g.maybe(15, h, "preferred_owners", list(pick(g, nodes...))) {
			g.maybe(60, h, "failback", "immediate", tree{"window": openWindow, "timezone": "UTC"})
		}
		if name != mainHost {
			switch {
			case g.chance(12):
				h = tree{"group": mainHost}
				set(g.d, hosts+"."+mainHost, tree{"clustered": true}) // the hosts of a group must agree
			case g.chance(12):
				h["anti_affinity"] = []any{tree{"group": mainHost, "hard": false}}
			}
		}
		h["clustered"] = true
		set(g.d, hosts+"."+name, h)
	}
}

func (g *generator) addFlow() {
	f := &flow{adapter: pick(g, "file", "file", "file", "file", "ftp", "ftp", "imap"), keeps: g.chance(30), ordered: g.chance(22)}
	if g.tables && !g.steps && len(g.flows) == 0 {
		f.adapter, f.keeps = "sql", false
	}
	g.adaptFlow(f)
	f.routed = g.chance(30) && !slices.ContainsFunc(g.flows, func(other *flow) bool { return other.routed })
	if g.steps && f.adapter != "imap" {
		f.steps, f.byLine, f.encrypts = true, g.chance(55), g.chance(75)
		f.keeps = f.keeps && !f.routed && !f.byLine // see the exceptions for kept items in docs/reference/delivery.md
	}
	g.flows = append(g.flows, f)
	for range pick(g, 1, 1, 2) {
		if g.chance(14) {
			f.ports = append(f.ports, g.addQueue(f))
		} else {
			f.ports = append(f.ports, g.addPort(f, !f.steps))
		}
	}
	for range pick(g, 1, 1, 1, 2) {
		f.sources = append(f.sources, g.addLocation(f))
	}
	if f.steps {
		g.addSteps(f)
	}
	if f.routed {
		routes := []any{tree{"name": "csv", "when": endsWith(f.adapter, ".csv"), "to": list(f.ports[0])}}
		if g.chance(50) { // otherwise .xml items have no route
			routes = append(routes, pick(g,
				tree{"when": endsWith(f.adapter, ".xml"), "to": list(f.ports[len(f.ports)-1])},
				tree{"to": list(f.ports...)}))
		}
		g.d["routes"] = routes
	}
}

func (g *generator) addLocation(f *flow) string {
	id, l := g.add(locations, f.adapter, "in")
	if !f.routed {
		l["to"] = list(f.ports...)
	}
	g.maybe(20, l, "host", pick(g, g.hosts...))
	g.maybe(25, l, "delivery", "at-least-once", "at-least-once", "exactly-once")
	g.maybe(15, l, "track", "none", "content")
	g.maybe(10, l, "keep", "none", "none", "cluster")
	g.maybe(20, l, "attention_after", "3s")
	g.maybe(5, l, "source", "partner://"+id)
	if g.maybe(12, l, "schedule.cron", distantCron) {
		g.maybe(12, l, "schedule.window", openWindow) // never polls, so it must be refused
	} else {
		g.maybe(10, l, "schedule.max_items", 7, 30)
		g.maybe(6, l, "schedule.max_bytes", 4000)
		if g.maybe(10, l, "schedule.window", openWindow) {
			l["schedule"].(tree)["timezone"] = "UTC"
		}
	}
	if f.ordered {
		l["ordered"] = true
		if g.maybe(40, l, "on_failure", "hold", "suspend") && l["on_failure"] == "hold" {
			delete(l, "delivery") // hold needs exactly-once
		}
	} else {
		g.maybe(35, l, "max_in_flight", 1, 2, 4, 64)
	}
	switch f.adapter {
	case "imap":
		g.mailboxProperties(f, l)
	case "sql":
		g.tableProperties(l)
	case "http", "mllp":
		g.listenerProperties(f, l)
	default:
		g.folderProperties(f, l)
	}
	return id
}

func (g *generator) mailboxProperties(f *flow, l tree) {
	g.maybe(30, l, "endpoint.idle", false)
	g.maybe(20, l, "endpoint.part_names", list("*.csv", "*.xml"))
	g.maybe(10, l, "endpoint.mailbox", "INBOX")
	switch {
	case f.keeps:
		set(l, "endpoint.after_delivery", "keep")
		g.maybe(50, l, "endpoint.search", "all")
	case g.maybe(25, l, "endpoint.move_to", "Done"):
		set(l, "endpoint.after_delivery", "move")
	default:
		g.maybe(50, l, "endpoint.after_delivery", "delete")
	}
}

func (g *generator) folderProperties(f *flow, l tree) {
	g.connectionProperties(l)
	g.maybe(8, l, "endpoint.regexp", `.*\.(csv|xml)`)
	g.maybe(8, l, "endpoint.exclude", list("*.bak"))
	g.maybe(8, l, "endpoint.ignore_case", false)
	g.maybe(8, l, "endpoint.min_age", "1s")
	g.maybe(8, l, "endpoint.max_size", 64<<20)
	if f.ordered || g.chance(15) {
		set(l, "endpoint.max_depth", 1)
		g.maybe(15, l, "endpoint.exclude_directories", list("old"))
	}
	if f.ordered {
		g.maybe(30, l, "order_by", fmt.Sprintf("context[%q]", f.adapter+".directory"))
	} else {
		g.maybe(15, l, "endpoint.sort", "name", "size")
		g.maybe(10, l, "endpoint.descending", true)
		if text(l, "schedule", "cron") == "" {
			g.maybe(10, l, "endpoint.stable_for", "150ms")
		}
	}
	if f.keeps {
		set(l, "endpoint.after_delivery", "keep")
		if f.ordered || f.steps || !g.maybe(20, l, "endpoint.retake_interval", retakeInterval.String()) {
			g.maybe(15, l, "endpoint.retake", "never", "changed")
		}
		return
	}
	g.maybe(35, l, "endpoint.claim", true)
	g.maybe(8, l, "endpoint.done_file", "{{name}}"+doneSuffix)
	if g.maybe(20, l, "endpoint.move_to", "../delivered") {
		set(l, "endpoint.after_delivery", "move")
		g.maybe(30, l, "endpoint.move_name", fmt.Sprintf("{{%[1]s.size}}-{{%[1]s.name}}", f.adapter))
	}
}

func (g *generator) connectionProperties(e tree) {
	switch adapterOf(text(e, "at")) {
	case "file":
		g.maybe(15, e, "endpoint.marker", markerFile)
	case "ftp":
		g.maybe(30, e, "endpoint.connections", 1, 4)
		g.maybe(15, e, "endpoint.listing", "mlsd", "nlst")
		g.maybe(10, e, "endpoint.disable_pipelining", true)
		g.maybe(40, e, "endpoint.account", "${secret:"+secretName+"}")
	}
}

// addPort adds a port with a destination of its own. Only a direct port, which no queue feeds and
// which gets whole files, may name its files after the source's.
func (g *generator) addPort(f *flow, direct bool) string {
	adapter := pick(g, "file", "file", "file", "file", "ftp", "ftp", "smtp")
	if g.tables && g.chance(70) {
		adapter = "sql"
	}
	if g.network && g.chance(60) {
		adapter = g.networkAdapter(f)
	}
	id, p := g.add(ports, adapter, "out")
	g.portSettings(f, p)
	switch adapter {
	case "sql":
		g.maybe(50, p, "endpoint.share_transactions", true)
	case "http", "mllp":
		g.networkPortProperties(p)
	case "smtp":
		g.maybe(30, p, "endpoint.subject", "message {{fairlead.id}}")
		g.maybe(30, p, "endpoint.attachment_name", "{{fairlead.id}}.txt")
	default:
		g.fileProperties(f, p, direct)
	}
	if !f.ordered && g.chance(22) {
		backup, b := g.add(ports, "file", "backup")
		p["backup"] = backup
		g.maybe(40, p, "backup_after", "300ms")
		if direct && g.chance(70) { // both can reject the same message
			for _, e := range []tree{p, b} {
				if isFolder(adapterOf(text(e, "at"))) {
					e["endpoint"] = tree{"name": sourceName(f.adapter), "if_exists": "fail"}
				}
				set(e, "retry.attempts", 1)
			}
		}
	}
	return id
}

func (g *generator) portSettings(f *flow, p tree) {
	g.maybe(60, p, "host", pick(g, g.hosts...))
	g.maybe(35, p, "in_doubt", "suspend", "suspend", "resend")
	g.maybe(25, p, "rate", "40/s", "100/s")
	g.maybe(20, p, "retry", tree{"attempts": 0}, tree{"attempts": 2, "backoff": 2, "jitter": 0.5})
	if g.maybe(10, p, "window", openWindow) {
		p["timezone"] = "UTC"
	}
	if !f.ordered {
		g.maybe(20, p, "max_in_flight", 1, 3, 64)
	}
}

func (g *generator) fileProperties(f *flow, p tree, direct bool) {
	g.connectionProperties(p)
	if f.ordered && direct && f.adapter == "imap" { // other ordered flows may have order_by
		g.maybe(50, p, "ordered", true)
	}
	if !f.encrypts && g.chance(18) {
		set(p, "endpoint.if_exists", "append")
		set(p, "endpoint.name", "all"+appendSuffix)
		return
	}
	if direct && g.maybe(60, p, "endpoint.name", sourceName(f.adapter)) {
		g.resolveConflicts(50, p)
	}
	if g.chance(30) {
		g.s.Lazy = append(g.s.Lazy, text(p, "at"))
	}
	if g.maybe(5, p, "endpoint.write_only", true) {
		set(p, "endpoint.if_exists", nil)
		set(p, "endpoint.name", nil)
		set(p, "endpoint.marker", nil)
		return
	}
	g.maybe(15, p, "endpoint.temporary_names", "visible", "short")
	g.maybe(10, p, "endpoint.checksum", "sha256")
	if adapterOf(text(p, "at")) == "ftp" {
		g.maybe(15, p, "endpoint.create_directories", true)
		g.maybe(15, p, "endpoint.temporary_directory", "/"+tempDir)
		g.maybe(15, p, "endpoint.resume", true)
		g.maybe(15, p, "endpoint.verify", "auto")
	} else {
		g.maybe(10, p, "endpoint.mode", "0640")
		g.maybe(10, p, "endpoint.keep_time", true)
	}
}

// resolveConflicts sets if_exists, which a port needs if its names can repeat. It picks any policy
// with the given probability, and otherwise replace.
func (g *generator) resolveConflicts(percent int, p tree) {
	set(p, "endpoint.if_exists", "replace")
	g.maybe(percent, p, "endpoint.if_exists", "replace", "rename", "fail")
}

// addQueue adds a port to an embedded queue, and the locations and ports behind the queue.
func (g *generator) addQueue(f *flow) string {
	id, p := g.add(ports, "queue", "to")
	g.portSettings(f, p)
	g.maybe(20, p, "endpoint.headers", list(f.adapter+".*"))
	contents := ""
	if g.chance(55) {
		store, s := g.add(ports, pick(g, "file", "file", "ftp"), storeRole)
		p["claim_check"] = tree{"port": store, "above": 1000}
		contents = g.name("contents")
		set(g.d, locations+"."+contents, tree{"at": s["at"]})
	}
	for i := range pick(g, 1, 1, 2) {
		l := tree{"at": p["at"], "to": list(g.addPort(f, false))}
		if i > 0 {
			set(l, "endpoint.consumer", "second")
		}
		if contents != "" {
			l["claims"] = contents
		}
		if f.ordered {
			l["ordered"] = true
		} else {
			g.maybe(20, l, "endpoint.prefetch", 4)
		}
		g.maybe(15, l, "delivery", "at-least-once")
		set(g.d, locations+"."+g.name("from"), l)
	}
	return id
}

// nameProperty returns the context property in which an adapter reports an item's name.
func nameProperty(adapter string) string {
	switch adapter {
	case "imap", "pop3":
		return "mail.attachment"
	case "sql":
		return "sql.column.name"
	case "http":
		return "http.query.name"
	case "mllp":
		return "mllp.sending_application"
	}
	return adapter + ".name"
}

func isFolder(adapter string) bool { return adapter == "file" || adapter == "ftp" || adapter == "sftp" }

func isMailbox(adapter string) bool { return adapter == "imap" || adapter == "pop3" }

func sourceName(adapter string) string { return "{{" + nameProperty(adapter) + "}}" }

// endsWith returns the only kind of route condition that the oracle can evaluate.
func endsWith(adapter, extension string) string {
	return fmt.Sprintf("context[%q].endsWith(%q)", nameProperty(adapter), extension)
}
