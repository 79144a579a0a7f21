//go:build linux

package combinations

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/proof"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// historyWithin is how long the history may lag behind the deliveries.
const historyWithin = 20 * time.Second

// consumed is a message that a consumer has taken.
type consumed struct {
	place, path string
	sum         apitypes.Checksum
	appended    []byte
	numbers     []int
}

func (r *run) noteTaken(place string, m taken, lines [][]byte) {
	c := consumed{place: place, path: m.path, sum: proof.Sum(m.data), appended: m.appended}
	for _, line := range lines {
		if number := numberOf(lineOf(line)); number > 0 && number <= len(r.inputs) {
			c.numbers = append(c.numbers, number)
		}
	}
	r.consumed = append(r.consumed, c)
}

// checkProof compares the history with the truth. busy means that the run has not come to rest.
func (r *run) checkProof(busy bool) (err error) {
	var list *apitypes.MessageList
	var found []proof.Finding
	await.Every(r.ctx, r.s.interval(4*lookEvery), historyWithin, func() bool {
		began := time.Now()
		if _, err = r.observe(); err == nil {
			truth := r.truth(busy)
			if truth.Busy {
				truth.ObservedAt = began
			}
			list, found = truth.Verify(r.ctx, r.cluster.Nodes, "")
		}
		return err != nil || found == nil
	})
	if list != nil {
		r.outcomes = countOutcomes(list)
	}
	if err != nil || found == nil {
		return err
	}
	for _, f := range found {
		r.report(f.Kind, "%s", f.Detail)
	}
	text, _ := json.MarshalIndent(list, "", " ")
	return os.WriteFile(filepath.Join(r.dir, "history.json"), text, 0o600)
}

func countOutcomes(list *apitypes.MessageList) map[string]int {
	counts := map[string]int{}
	for _, m := range list.Messages {
		counts[cmp.Or(m.Outcome, "none")]++
	}
	return counts
}

func (r *run) truth(busy bool) *proof.Truth {
	contents := r.inputsByChecksum()
	inputsOf := func(m *apitypes.Message) []*input {
		if len(m.Parts) != 1 {
			return nil
		}
		return contents[m.Parts[0]]
	}
	t := &proof.Truth{
		Destinations: r.destinations(), DestinationsOf: r.placesOf, TakesFailures: r.takesFailures,
		ItemsOf:   func(m *apitypes.Message) []string { return itemsOf(inputsOf(m)) },
		OutcomeOf: func(m *apitypes.Message) string { return r.outcomeOf(m, inputsOf(m)) },
		IsRequest: func(m *apitypes.Message) bool {
			return slices.ContainsFunc(inputsOf(m), func(in *input) bool { return isSender(in.source) })
		},
		Untracked: anyLocation(r.deployment(), func(l tree) bool { return l["track"] == "none" }),
		Restored:  !r.restoredAt.IsZero(),
		Busy:      busy || anyLocation(r.deployment(), func(l tree) bool { return plan{location: l}.retakes() }),
	}
	t.Crashed = t.Restored || r.faultSince(r.began, isCrash) || slices.ContainsFunc(r.inputs, func(in *input) bool { return in.size == badSize && r.crashes() })
	for _, in := range r.inputs {
		if isFolder(adapterOf(in.source)) && !in.atSource && !in.replaced && !in.isVersion && len(r.namesakes(in)) == 0 && !r.isUntracked(in) {
			t.Finished = append(t.Finished, in.String())
		}
	}
	return t
}

// crashes reports whether bad inputs crash an adapter.
func (r *run) crashes() bool { return strings.Contains(r.s.String(), fragile) }

func itemsOf(inputs []*input) (items []string) {
	for _, in := range inputs {
		items = append(items, in.String())
	}
	return items
}

// inputsByChecksum recognizes a message by its content: an input, its whole file, or anything that arrived.
func (r *run) inputsByChecksum() map[apitypes.Checksum][]*input {
	all := map[apitypes.Checksum][]*input{}
	for _, c := range r.consumed {
		all[c.sum] = r.inputsNumbered(c.numbers)
	}
	var file []byte
	for i, in := range r.inputs {
		all[proof.Sum(in.content())] = []*input{in}
		if file = append(file, in.content()...); in.line == in.lines {
			all[proof.Sum(file)], file = r.inputs[in.file()-1:i+1], nil
		}
	}
	return all
}

func (r *run) inputsNumbered(numbers []int) (inputs []*input) {
	for _, number := range numbers {
		inputs = append(inputs, r.inputs[number-1])
	}
	return inputs
}

func (r *run) isUntracked(in *input) bool {
	return slices.ContainsFunc(r.allPlans(in), func(p plan) bool { return p.location["track"] == "none" })
}

// destinations returns what arrived at each place that has a consumer.
func (r *run) destinations() map[string]*proof.Destination {
	all := map[string]*proof.Destination{}
	r.eachPort(func(_ string, port tree) {
		place := text(port, "at")
		if r.world.destinations[baseOf(place)] == nil || isLookup(port) {
			return
		}
		if all[place] == nil {
			all[place] = &proof.Destination{Interrupted: r.faultSince(r.began, interruptsAt(place)) || !r.drainExpired.IsZero()}
		}
		all[place].Overwrites = all[place].Overwrites || onConflict(port) == "replace"
	})
	for _, c := range r.consumed {
		inputs := r.inputsNumbered(c.numbers)
		a := proof.Arrival{Name: c.path, Items: itemsOf(inputs), Untracked: slices.ContainsFunc(inputs, r.isUntracked)}
		switch d := all[c.place]; {
		case d == nil: // misrouted
		case c.appended != nil:
			d.Append(a, c.appended)
		default:
			d.Add(a, c.sum)
		}
	}
	return all
}

// eachPort visits the ports of every deployment, with their deployed names.
func (r *run) eachPort(visit func(name string, port tree)) {
	for _, v := range r.versions {
		for _, id := range keys(get[tree](v.deployment, ports)) {
			visit(nameOf(v.deployment, ports, id), get[tree](v.deployment, ports, id))
		}
	}
}

// idsOf returns the IDs of the ports that have had a name. A port with batches sends them under a second name.
func (r *run) idsOf(port string) (ids []string) {
	for _, v := range r.versions {
		for id := range get[tree](v.deployment, ports) {
			if name := nameOf(v.deployment, ports, id); appname.Local(port) == name || appname.Local(port) == name+"-send" {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

func (r *run) placesOf(port string, deployment uint64) (places []string) {
	versions := r.versions
	if deployment != 0 && r.restoredAt.IsZero() { // a restore reuses numbers
		for i, v := range r.versions {
			if v.number <= deployment { // another application's deployments also get numbers
				versions = r.versions[i : i+1]
			}
		}
	}
	for _, id := range r.idsOf(port) {
		for _, v := range versions {
			if p := get[tree](v.deployment, ports, id); isLookup(p) {
				return nil
			} else if p != nil && !slices.Contains(places, text(p, "at")) {
				places = append(places, text(p, "at"))
			}
		}
	}
	return places
}

func (r *run) takesFailures(port string) bool {
	ids := r.idsOf(port)
	return slices.ContainsFunc(r.versions, func(v version) bool {
		return slices.ContainsFunc([]string{locations, ports}, func(section string) bool {
			return slices.ContainsFunc(keys(get[tree](v.deployment, section)), func(id string) bool {
				return slices.Contains(ids, text(v.deployment, section, id, "failed_to"))
			})
		})
	})
}

// outcomeOf returns the outcome of a message whose inputs all have the same, certain outcome.
func (r *run) outcomeOf(m *apitypes.Message, inputs []*input) string {
	outcomes := map[string]bool{}
	for _, in := range inputs {
		outcomes[r.outcomeOfInput(in, appname.Local(m.Location))] = true
	}
	if len(outcomes) != 1 {
		return ""
	}
	return keys(outcomes)[0]
}

func (r *run) outcomeOfInput(in *input, location string) string {
	plans := r.allPlans(in)
	// Several messages may have had the input, each with its own outcome.
	if len(plans) == 0 || in.rejected || in.restored || in.replaced || len(r.namesakes(in)) > 0 || r.changedReader(in) || r.changedTargets(in) {
		return ""
	}
	isFirst := slices.ContainsFunc(r.versions, func(v version) bool { return nameOf(v.deployment, locations, plans[0].id) == location })
	var failed, arrived bool
	for _, place := range r.placesWith(in) {
		isErrors := false
		r.eachPort(func(name string, port tree) { isErrors = isErrors || port["at"] == place && r.takesFailures(name) })
		failed, arrived = failed || isErrors, arrived || !isErrors
	}
	usedBackup := r.anyTarget(in, func(t target) bool { return len(r.arrivals[text(t.backup, "at")][in.number]) > 0 })
	queued := slices.ContainsFunc(plans, plan.queued)
	switch {
	case !slices.ContainsFunc(plans, func(p plan) bool { return !p.dropped }):
		return apitypes.OutcomeFilteredOut
	case arrived && !failed && !usedBackup && !in.wasSuspended && r.delivered(in):
		return apitypes.OutcomeDelivered
	case !arrived && isFirst && !queued && !in.atSource && (failed || in.discarded):
		return apitypes.OutcomeDiscarded
	}
	return ""
}
