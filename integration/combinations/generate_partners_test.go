//go:build linux

package combinations

import (
	"math/rand/v2"
	"slices"
)

// trait is something that the partners range tests. Consecutive seeds cycle through the traits, and
// each adds others at random.
type trait int

const (
	sharedStream trait = iota
	sharedTempDir
	sharedFolder
	sharedTable
	sharedDoneFile
	reusedName
	slowWriter
	queueChain
	badMessages
	closedPort
	pausingBroker
	restoredNode
	traitCount
)

// conflicts are the traits that do not occur together.
var conflicts = [][2]trait{
	{restoredNode, queueChain},                             // the restores range covers that
	{slowWriter, sharedDoneFile}, {slowWriter, reusedName}, // it relies on stable_for instead of done files
}

// maxTraits limits the number of processes in a run.
const maxTraits = 4

// partnerGenerator builds a scenario with one flow.
type partnerGenerator struct {
	*generator
	f      *flow
	traits []trait
	// brokerPort and closed are the IDs of the ports for pausingBroker and closedPort.
	brokerPort, closed string
}

func newPartnerGenerator(seed uint64) *partnerGenerator {
	g := &partnerGenerator{generator: &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, hosts: []string{mainHost}}}
	g.s.LowCPU, g.s.Strict = true, true
	g.chooseTraits(trait(seed % uint64(traitCount)))
	return g
}

func generatePartners(seed uint64) scenario {
	g := newPartnerGenerator(seed)
	if !g.has(restoredNode, queueChain) && g.chance(6) {
		g.s.Nodes = 3
	}
	if g.chance(15) {
		g.addHosts()
	}
	g.chooseFlow()
	g.addPorts()
	g.addSource()
	g.s.Deployment = clone(g.d)
	g.addEpisodes()
	return g.s
}

func (g *partnerGenerator) has(anyOf ...trait) bool {
	return slices.ContainsFunc(anyOf, func(t trait) bool { return slices.Contains(g.traits, t) })
}

func (g *partnerGenerator) chooseTraits(first trait) {
	g.traits = []trait{first}
	for range g.rng.IntN(maxTraits) {
		t := trait(g.rng.IntN(int(traitCount)))
		if !g.has(t) && !slices.ContainsFunc(conflicts, func(c [2]trait) bool { return slices.Contains(c[:], t) && g.has(c[:]...) }) {
			g.traits = append(g.traits, t)
		}
	}
}

func (g *partnerGenerator) folderAdapter() string {
	return pick(g.generator, "file", "file", "ftp", "sftp")
}

func (g *partnerGenerator) chooseFlow() {
	f := &flow{adapter: g.folderAdapter(), routed: g.has(closedPort), doneFiles: g.has(sharedDoneFile, reusedName)}
	if !f.doneFiles && !g.has(slowWriter, restoredNode) && g.chance(30) {
		f.adapter = "pop3"
	}
	f.ordered = !f.routed && !f.doneFiles && (g.chance(15) || g.has(slowWriter, pausingBroker, restoredNode) && g.chance(70))
	f.splits = isFolder(f.adapter) && (g.chance(10) || g.has(queueChain, restoredNode) && g.chance(70))
	g.f = f
}

func (g *partnerGenerator) addPorts() {
	var ids []string
	for _, t := range g.traits {
		switch t {
		case sharedStream:
			ids = append(ids, g.addSharing("nats", "+")...)
		case sharedTempDir:
			ids = append(ids, g.addSharing(pick(g.generator, "ftp", "ftp", "sftp"), "/")...)
		case sharedFolder:
			ids = append(ids, g.addSharing(g.folderAdapter(), "+")...)
		case sharedTable:
			ids = append(ids, g.addSharing("sql", "+")...)
		case pausingBroker:
			g.brokerPort = g.addPortAt(g.name("nats-out"))
			ids = append(ids, g.brokerPort)
		case badMessages:
			place := g.name(pick(g.generator, "file", "file", "ftp", "sftp", "sql", "http", "smtp") + "-out")
			if !refuses(place) {
				place += customerSection
			}
			ids = append(ids, g.addPortAt(place))
		case closedPort:
			g.closed = g.addPortAt(g.name(g.folderAdapter() + "-closed"))
		}
	}
	if len(ids) == 0 || g.has(queueChain) {
		ids = append(ids, g.addPortAt(g.name(g.folderAdapter()+"-out")))
	}
	if g.has(queueChain) {
		ids = g.addChain(ids)
	}
	if g.has(restoredNode, sharedDoneFile) { // a backlog must outlast a poll or a command
		set(g.d, ports+"."+ids[0]+".rate", "6/s")
	}
	g.f.ports = ids
}

// addSharing adds two ports to sections of one place. Their contents usually differ.
func (g *partnerGenerator) addSharing(adapter, separator string) []string {
	place := g.name(adapter+"-out") + separator
	ids := []string{g.addPortAt(place + "a"), g.addPortAt(place + "b")}
	// Staged names can collide only if they are of the same kind.
	set(g.d, ports+"."+ids[1]+".endpoint.temporary_names", get[any](g.d, ports, ids[0], "endpoint", "temporary_names"))
	if !refuses(place) && g.chance(60) {
		addStep(get[tree](g.d, ports, ids[1]), pick(g.generator, compressStep, compressStep, encryptStep))
	}
	if separator == "/" {
		for _, id := range ids {
			set(g.d, ports+"."+id+".endpoint.temporary_directory", map[string]string{"ftp": "/" + tempDir, "sftp": tempDir}[adapter])
		}
	}
	return ids
}

func (g *partnerGenerator) addPortAt(place string) string {
	adapter := adapterOf(place)
	id, p := g.add(ports, adapter, "out")
	p["at"] = place
	g.maybe(40, p, "host", pick(g.generator, g.hosts...))
	if !g.has(queueChain) {
		g.maybe(40, p, "in_doubt", "suspend")
	}
	switch {
	case isFolder(adapter):
		set(p, "endpoint.name", "{{fairlead.id}}_{{filename}}")
		if !g.has(reusedName) && g.maybe(50, p, "endpoint.name", "{{filename}}") {
			set(p, "endpoint.if_exists", "replace")
		}
		g.maybe(15, p, "endpoint.temporary_names", "visible", "short")
	case adapter == "http":
		g.networkPortProperties(p)
	case adapter == "nats":
		set(p, "endpoint.timeout", "4s")
	}
	if refuses(place) {
		set(p, "retry.attempts", pick(g.generator, 1, 2))
		if !g.f.ordered && g.chance(60) {
			p[pick(g.generator, "failed_to", "backup")] = g.addPortAt(g.name("file-errors"))
		}
	} else if adapter == "nats" || g.chance(40) {
		// The product's default must not apply after an outage, except to a request that may have arrived.
		sendsRequests := slices.Contains([]string{"http", "mllp", "smtp", "sql"}, adapter)
		if !sendsRequests || p["in_doubt"] == "suspend" {
			set(p, "retry.interval", "5m")
		}
	}
	return id
}

// addChain moves ports behind one or two embedded queues, and returns the ports for the source.
// Ports that suspend bad messages stay in front, where the operator can identify those.
func (g *partnerGenerator) addChain(ids []string) (direct []string) {
	var behind []string
	for i, id := range ids {
		p := get[tree](g.d, ports, id)
		suspends := refuses(text(p, "at")) && p["failed_to"] == nil && p["backup"] == nil
		if i == len(ids)-1 || !suspends && g.chance(70) {
			behind = append(behind, id)
		} else {
			direct = append(direct, id)
		}
	}
	for range pick(g.generator, 1, 2) {
		id, p := g.add(ports, "queue", "to")
		l := tree{"at": p["at"], "to": list(behind...)}
		if g.f.ordered {
			l["ordered"] = true
		}
		if g.chance(50) {
			addStep(pick(g.generator, p, l), renameStep)
		}
		set(g.d, locations+"."+g.name("from"), l)
		behind = []string{id}
	}
	return append(direct, behind...)
}

func (g *partnerGenerator) addSource() {
	f := g.f
	id, l := g.add(locations, f.adapter, "in")
	f.sources = []string{id}
	set(l, "schedule.every", "300ms")
	if f.routed {
		g.d["routes"] = []any{
			tree{"when": endsWith(f.adapter, ".csv"), "to": list(f.ports...)},
			tree{"when": endsWith(f.adapter, ".xml"), "to": list(g.closed)},
		}
	} else {
		l["to"] = list(f.ports...)
	}
	if f.ordered {
		l["ordered"] = true
		g.maybe(50, l, "on_failure", "hold")
	} else {
		g.maybe(40, l, "max_in_flight", 2, 4)
		g.maybe(10, l, "delivery", "at-least-once")
	}
	if f.splits {
		addStep(l, splitStep(1))
	}
	if g.has(queueChain) && g.chance(40) {
		addStep(l, renameStep)
	}
	for id := range get[tree](g.d, ports) {
		if sectionOf(text(g.d, ports, id, "at")) == customerSection {
			addStep(l, customerStep)
		}
	}
	if isFolder(f.adapter) {
		g.sourceFolderProperties(l)
	}
}

func (g *partnerGenerator) sourceFolderProperties(l tree) {
	if g.has(reusedName) || g.chance(30) {
		set(l, "endpoint.claim", true)
	}
	if g.maybe(15, l, "endpoint.move_to", "../delivered") {
		set(l, "endpoint.after_delivery", "move")
	}
	switch {
	case g.has(sharedDoneFile):
		set(l, "endpoint.done_file", "{{stem}}"+okSuffix)
	case g.has(reusedName):
		set(l, "endpoint.done_file", pick(g.generator, "{{name}}", "{{stem}}")+okSuffix)
	case g.has(slowWriter):
		set(l, "endpoint.stable_for", stableFor.String())
		set(l, "endpoint.sort", "name")
	case g.f.ordered:
		set(l, "endpoint.max_depth", 1)
	}
}

// addEpisodes generates an episode for each trait that needs one, and one of the general episodes.
func (g *partnerGenerator) addEpisodes() {
	g.emit(g.traffic(g.f, 8), event{Do: "progress"})
	if g.has(closedPort) {
		g.closePort()
	}
	episodes := []func(){g.generalEpisode}
	for _, t := range g.traits {
		if episode := map[trait]func(){
			sharedDoneFile: g.sendPairs, reusedName: g.reuseName, slowWriter: g.uploadSlowly,
			badMessages: g.sendBad, pausingBroker: g.pauseBroker, restoredNode: g.backUpAndRestore,
		}[t]; episode != nil {
			episodes = append(episodes, episode)
		}
	}
	for _, i := range g.rng.Perm(len(episodes)) {
		episodes[i]()
		g.emit(event{Do: "progress"})
	}
}

func (g *partnerGenerator) generalEpisode() { pick(g.generator, g.underLoad, g.whileBlocked)(g.f) }

// files returns a put of small files with one line each.
func (g *partnerGenerator) files(count int) event {
	e := g.traffic(g.f, count)
	e.Size, e.Lines = 0, false
	return e
}

func (g *partnerGenerator) maybeDisrupt() {
	if g.chance(30) {
		e := g.disruption(g.f)
		e.After = 1
		g.emit(e)
	}
}

// closePort blocks a port for the rest of the run, and sends it more than max_in_flight messages.
func (g *partnerGenerator) closePort() {
	if g.chance(50) {
		g.emit(g.deploy(tree{ports + "." + g.closed + ".window": closedWindow}))
	} else {
		g.emit(pick(g.generator, event{Do: "stop", At: g.closed}, event{Do: "down", At: text(g.d, ports, g.closed, "at")}))
	}
	g.emit(g.files(44), event{Do: "progress"})
}

func (g *partnerGenerator) sendPairs() {
	e := g.files(36)
	e.Pairs = true
	g.emit(e)
	g.maybeDisrupt()
}

// reuseName uploads a file again while the first one is claimed and waits for its port.
func (g *partnerGenerator) reuseName() {
	port, first := pick(g.generator, g.f.ports...), g.files(1)
	g.emit(event{Do: "stop", At: port}, first, event{Do: "upload", At: first.At, Repeat: true, Seconds: 5}, event{Do: "settle"})
	g.maybeDisrupt()
	g.emit(event{Do: "start", At: port})
}

func (g *partnerGenerator) uploadSlowly() {
	later := g.files(3)
	g.emit(event{Do: "upload", At: later.At, Seconds: 4}, later)
	g.maybeDisrupt()
}

func (g *partnerGenerator) sendBad() {
	bad := g.files(pick(g.generator, 2, 20, 20))
	if bad.Bad = true; g.f.ordered {
		bad.Count = min(bad.Count, 6) // they fail one at a time
	}
	g.emit(bad, g.files(6))
	g.maybeDisrupt()
}

// pauseBroker outlasts the timeout of a send, and sometimes that of the next one.
func (g *partnerGenerator) pauseBroker() {
	g.emit(event{Do: "pause", At: text(g.d, ports, g.brokerPort, "at"), Seconds: pick(g.generator, 6, 10)}, g.files(pick(g.generator, 3, 8)))
	g.maybeDisrupt()
}

// backUpAndRestore takes a backup in the middle of a batch, and loses the node later in that batch.
func (g *partnerGenerator) backUpAndRestore() {
	port, batch := g.f.ports[0], g.files(40)
	batch.OneFile = g.f.splits
	g.emit(batch, event{Do: "stop", At: port, After: 2}, event{Do: "backup"}, event{Do: "start", At: port})
	if g.chance(40) {
		g.emit(g.files(4))
	}
	g.emit(event{Do: "restore", After: 8}, event{Do: "start", At: port})
}
