//go:build linux

package combinations

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

type batchGenerator struct {
	*generator
	port    string
	ordered bool
}

func generateBatches(seed uint64) scenario {
	g := &batchGenerator{generator: &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, hosts: []string{mainHost, "second"}}}
	g.s, g.ordered = scenario{Nodes: []int{3, 1}[seed%2], LowCPU: true}, g.chance(30)
	g.addBatchPort()
	for _, host := range g.hosts {
		g.addFeeder(host)
	}
	g.s.Deployment = clone(g.d)
	for _, disrupt := range []func(){g.crash, g.maintain, pick(g.generator, g.crash, g.maintain, g.block)} {
		g.feed(pick(g.generator, 12, 40))
		disrupt()
		g.emit(event{Do: "progress"})
	}
	return g.s
}

func (g *batchGenerator) addBatchPort() {
	id, p := g.add(ports, pick(g.generator, "file", "ftp"), "out")
	batch := tree{"format": "lines", "store": id, "max_age": pick(g.generator, "500ms", "3s")}
	g.maybe(80, batch, "max_messages", 1, 5, 5, 16)
	g.maybe(30, batch, "max_bytes", 2<<20)
	g.maybe(40, batch, "group_by", "fairlead.location")
	if g.maybe(25, batch, "cron", "* * * * *") {
		batch["timezone"] = "Europe/Paris"
	}
	if g.chance(50) {
		addStep(batch, pick(g.generator, compressStep, encryptStep))
	}
	if g.chance(25) {
		addStep(p, renameStep)
	}
	g.port, p["batch"], p["ordered"] = id, batch, g.ordered
}

func (g *batchGenerator) addFeeder(host string) {
	f := &flow{adapter: pick(g.generator, "file", "file", "ftp", "http"), splits: g.chance(35)}
	id, l := g.add(locations, f.adapter, "in")
	f.sources, g.flows = []string{id}, append(g.flows, f)
	to := []string{g.port}
	if g.chance(25) {
		var queue tree
		to[0], queue = g.add(ports, "queue", "to")
		set(g.d, locations+"."+g.name("from"), tree{"at": queue["at"], "to": list(g.port), "ordered": g.ordered, "host": host})
	}
	if g.chance(30) {
		plain, _ := g.add(ports, "file", "out")
		to = append(to, plain)
	}
	l["host"], l["ordered"], l["to"] = host, g.ordered, list(to...)
	if f.splits {
		addStep(l, splitStep(1))
	}
	if g.ordered && isFolder(f.adapter) {
		set(l, "endpoint.max_depth", 1)
	} else if f.adapter == "file" && g.maybe(40, l, "host", sharedHost) {
		set(l, "endpoint.claim", true)
		set(g.d, hosts+"."+sharedHost+".clustered", false)
	}
}

func (g *batchGenerator) feed(count int) {
	for _, f := range g.flows {
		g.emit(g.traffic(f, count))
		if g.chance(20) { // stored in pieces
			e := g.traffic(f, 2)
			e.Size = 300_000
			g.emit(e)
		}
	}
}

func (g *batchGenerator) crash() {
	e := event{Do: "kill", At: pick(g.generator, mainHost, mainHost, "second"), Part: pick(g.generator, "", "", "runtime", "adapters"), After: 1}
	if e.Failover = e.Part == ""; adapterOf(text(g.d, ports, g.port, "at")) == "ftp" && g.chance(60) {
		e.After, e.Step = 0, pick(g.generator, "STOR", "RNTO")
	}
	g.emit(e)
}

func (g *batchGenerator) maintain() {
	at := ports + "." + g.port + "."
	e := pick(g.generator, event{Do: "close", At: g.port}, event{Do: pick(g.generator, "move", "drain", "restart"), At: mainHost})
	if g.chance(55) {
		e = g.deploy(pick(g.generator, tree{at + "as": g.name("renamed")}, tree{at + "host": "second"}, tree{at + "batch.max_messages": 3}))
	}
	e.After = 1
	g.emit(e)
}

func (g *batchGenerator) block() {
	place := text(g.d, ports, g.port, "at")
	events := pick(g.generator, []event{{Do: "down", At: place}, {Do: "up", At: place}}, []event{{Do: "stop", At: g.port}, {Do: "start", At: g.port}})
	g.emit(events[0])
	g.feed(4)
	g.emit(event{Do: "settle"})
	pick(g.generator, g.crash, g.maintain)()
	g.emit(events[1])
}

func (r *run) closeBatches(e event) error {
	if get[tree](r.deployment(), ports, e.At, "batch") == nil {
		return nil
	}
	return r.command(func(ctx context.Context, c *api.Client) error {
		_, err := c.CloseBatches(ctx, nameOf(r.deployment(), ports, e.At), apitypes.BatchClose{})
		return err
	})
}

// awaitOpenBatch waits until some batch is gathering messages.
func (r *run) awaitOpenBatch(event) error {
	if !hasBatches(r.deployment()) {
		return nil
	}
	return r.command(func(ctx context.Context, c *api.Client) error {
		list, err := c.ListBatches(ctx, "")
		if err == nil && !slices.ContainsFunc(list.Batches, func(b apitypes.Batch) bool { return b.Reason == "" }) {
			return errors.New("no batch is open")
		}
		return err
	})
}

func hasBatches(d tree) bool {
	return slices.ContainsFunc(keys(get[tree](d, ports)), func(id string) bool { return get[tree](d, ports, id, "batch") != nil })
}

// leftoverBatch finds a batch that remains after all inputs have arrived, and so may hold a duplicate.
func (r *run) leftoverBatch() *violation {
	if !hasBatches(r.deployment()) {
		return nil
	}
	var left *apitypes.BatchList
	err := r.once(func(ctx context.Context, c *api.Client) (err error) {
		left, err = c.ListBatches(ctx, "")
		return err
	})
	if err != nil || len(left.Batches) > 0 {
		return &violation{leftover, fmt.Sprintf("batches: %+v, error: %v", left, err)}
	}
	return nil
}
