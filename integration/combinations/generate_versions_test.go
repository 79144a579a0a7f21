//go:build linux

package combinations

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// generateVersions overwrites files while a destination is down. Odd seeds claim the files, so that every
// version stays at the source and survives the loss of a node.
func generateVersions(seed uint64) scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, s: scenario{LowCPU: true}, hosts: []string{mainHost}}
	l, p := g.addPlainFlow(pick(g, "file", "ftp", "sftp"), pick(g, "http", "http", "nats"))
	g.maybe(30, l, "record_order", "keep")
	if g.chance(40) {
		second, _ := g.add(ports, "http", "out")
		l["to"] = list(append(texts(l, "to"), second)...)
		g.maybe(60, l, "max_in_flight", 2) // without a working port, no more files would be picked up
	}
	location := locations + "." + keys(get[tree](g.d, locations))[0]
	disruptions := []event{
		{Do: "restart", At: mainHost},
		{Do: "kill", At: mainHost, Part: "adapters"},
		{Do: "deploy", Set: tree{location + ".as": g.name("renamed")}},
		{Do: "deploy", Set: tree{location + ".max_in_flight": 20}},
	}
	records := pick(g, 3, 8) // none is parked, which would lose an overwritten version
	if seed%2 == 1 {
		set(l, "endpoint.claim", true)
		g.maybe(50, l, "endpoint.descending", true)
		records = pick(g, 3, 12)
		g.s.Nodes = 3
		disruptions = append(disruptions[2:],
			event{Do: "kill", At: mainHost, Failover: true}, event{Do: "move", At: mainHost}, event{Do: "drain", At: mainHost})
	}
	g.s.Deployment = clone(g.d)

	revise := event{Do: "revise", At: text(l, "at"), Count: records}
	g.emit(event{Do: "down", At: text(p, "at")}, revise, revise, revise)
	g.emit(pick(g, disruptions...), revise)
	g.emit(event{Do: "up", At: text(p, "at")}, event{Do: "settle"})
	return g.s
}

// revise writes a new version of some records, and waits until Fairlead has picked them up. The next
// version may then overwrite them.
func (r *run) revise(e event) error {
	f, ok := r.world.places[e.At].(namedSource)
	if !ok {
		return nil
	}
	var inputs []*input
	for i := range e.Count {
		number := len(r.inputs) + 1 + i
		// The size tells the messages of one name apart.
		inputs = append(inputs, &input{number: number, source: e.At, size: 100 + number, name: fmt.Sprintf("v%05d.csv", i), isVersion: true})
	}
	if err := r.add(f, inputs); err != nil {
		return err
	}
	pickedUp := func() bool {
		return r.once(func(ctx context.Context, c *api.Client) error {
			list, err := c.Messages(ctx, api.MessageFilter{History: true})
			if err != nil {
				return err
			}
			for _, m := range list.Messages {
				inputs = slices.DeleteFunc(inputs, func(in *input) bool { return m.Received != nil && m.Size == int64(len(in.content())) })
			}
			return nil
		}) == nil && len(inputs) == 0
	}
	if !await.Every(r.ctx, lookEvery, commandWithin, pickedUp) {
		return fmt.Errorf("%v was not picked up", inputs)
	}
	return nil
}

// staleVersion returns a version of which any copy arrived at a place after a newer version.
func (h *history) staleVersion(place string) (older, newer *input) {
	latest := map[string]*input{} // by source and name
	for _, in := range h.inputs {
		copies := h.arrivals[place][in.number]
		if !in.isVersion || len(copies) == 0 {
			continue
		}
		record := in.source + "/" + in.name
		isLater := func(a arrival) bool { return a.rank > copies[0].rank }
		if before := latest[record]; before != nil && slices.ContainsFunc(h.arrivals[place][before.number], isLater) {
			return before, in
		}
		latest[record] = in
	}
	return nil, nil
}

func TestOracleDetectsStaleVersions(t *testing.T) {
	for name, test := range map[string]struct {
		arrived []int
		stale   bool
	}{
		"another record passes": {[]int{2, 1, 3}, false},
		"old version last":      {[]int{3, 2, 1}, true},
		"old version repeated":  {[]int{1, 2, 3, 1}, true},
	} {
		h := history{arrivals: map[string]map[int][]arrival{"http-out": {}}}
		for i, file := range []string{"a", "b", "a"} {
			h.inputs = append(h.inputs, &input{number: i + 1, name: file, isVersion: true})
		}
		for i, number := range test.arrived {
			h.arrivals["http-out"][number] = append(h.arrivals["http-out"][number], arrival{rank: int64(i + 1)})
		}
		if older, _ := h.staleVersion("http-out"); (older != nil) != test.stale {
			t.Errorf("%s: got %v, want a stale version: %v", name, older, test.stale)
		}
	}
}
