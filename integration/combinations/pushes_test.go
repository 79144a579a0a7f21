//go:build linux

package combinations

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// maxUpgrades limits the upgrades in one scenario.
const maxUpgrades = 3

// generatePushes upgrades and rolls back the adapters of a basic or network scenario under its traffic.
func generatePushes(seed uint64) scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 0))}
	n := seed - pushSeeds
	s := generateFlows(n%2*networkSeeds + n/2%networkSeeds)
	s.Events = slices.DeleteFunc(s.Events, func(e event) bool { return e.Do == "fill" || e.Do == "free" }) // their disk is too small
	adapters := adaptersIn(s.Deployment)
	var pushes []event
	for i, e := range s.Events {
		g.emit(e)
		mayUpgrade := len(pushes) < maxUpgrades && !rollsBackNext(s.Events[i:])
		if e.Do != "put" || !mayUpgrade {
			continue
		}
		push := event{Do: "push", At: pick(g, adapters...), Count: len(pushes) + 1}
		pushes = append(pushes, push)
		pin := tree{"adapters." + push.At + ".sha256": list(versionSymbol(push))}
		g.emit(event{Do: "deploy", Set: pin, After: g.rng.IntN(2)})
		if g.chance(40) {
			g.emit(event{Do: "rollback", After: g.rng.IntN(2)})
		}
	}
	s.Events = slices.Concat(pushes, g.s.Events) // pushed first, so that the upgrades meet messages in flight
	return s
}

func adaptersIn(d tree) []string {
	var all []string
	rendered := render(d, func(place string) tree { return addressOf(place, "/", "server") }, nil)
	for _, section := range []string{locations, ports} {
		for name := range get[tree](rendered, section) {
			all = append(all, text(rendered, section, name, "adapter"))
			if len(get[[]any](rendered, section, name, "steps")) > 0 {
				all = append(all, "steps")
			}
		}
	}
	slices.Sort(all)
	return all
}

// rollsBackNext reports whether the next change is a rollback, which expects no version in between.
func rollsBackNext(events []event) bool {
	i := slices.IndexFunc(events, func(e event) bool { return e.Do == "deploy" || e.Do == "rollback" })
	return i >= 0 && events[i].Do == "rollback"
}

// versionSymbol stands for the checksum of a pushed binary.
func versionSymbol(push event) string { return fmt.Sprintf("$%s-%d", push.At, push.Count) }

// push pushes version Count of the adapter At, which differs from the installed one only in its checksum.
func (r *run) push(e event) error {
	data, err := os.ReadFile(filepath.Join(r.bin, "adapters", adapterPrefix+e.At))
	if err != nil {
		return err
	}
	data = strconv.AppendInt(data, int64(e.Count), 10)
	sum := cluster.Hash(data)
	r.symbols[versionSymbol(e)] = sum
	return r.command(func(ctx context.Context, c *api.Client) error {
		_, err := c.PushAdapter(ctx, api.AdapterUpload{SHA256: sum, Size: int64(len(data)), Content: bytes.NewReader(data)})
		return err
	})
}
