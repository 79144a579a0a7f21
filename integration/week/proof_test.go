//go:build linux

package week

import (
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/proof"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// historyWithin is how long the history may lag behind the deliveries.
const historyWithin = 30 * time.Second

// judgeHistory compares every node's receipts and outcomes with what has arrived since the start of the week.
func (a *application) judgeHistory() (found []finding) {
	var last []proof.Finding
	await.Every(a.t.Context(), statusInterval, historyWithin, func() bool {
		a.collect()
		_, last = a.truth().Verify(a.t.Context(), a.week.cluster.Nodes, a.name)
		return !slices.ContainsFunc(last, func(f proof.Finding) bool { return !a.found[finding{f.Kind, f.Detail}] })
	})
	for _, f := range last {
		found = append(found, finding{f.Kind, f.Detail})
	}
	return found
}

func (a *application) truth() *proof.Truth {
	endured := func(is func(mishap) bool) bool {
		return is(a.mishap) || slices.ContainsFunc(mishaps, func(m mishap) bool { return is(m) && slices.Contains(a.finished, m.name) })
	}
	contents := map[apitypes.Checksum]*item{}
	for _, it := range a.oracle.items {
		contents[proof.Sum([]byte(it.content))] = it
	}
	itemOf := func(m *apitypes.Message) *item {
		if len(m.Parts) != 1 {
			return nil
		}
		return contents[m.Parts[0]]
	}
	t := &proof.Truth{
		Destinations: map[string]*proof.Destination{},
		// A port with batches sends them under a second name.
		DestinationsOf: func(port string, _ uint64) []string { return []string{strings.TrimSuffix(port, "-send")} },
		TakesFailures: func(port string) bool {
			return slices.ContainsFunc(a.endpoints(), func(e *endpoint) bool { return a.name+"."+e.FailedTo == port })
		},
		IsRequest: func(*apitypes.Message) bool { return a.locations[0].Adapter == "http" },
		Crashed:   endured(func(m mishap) bool { return m.crashes }),
		Restored:  endured(func(m mishap) bool { return m.name == "restore" }),
	}
	t.ItemsOf = func(m *apitypes.Message) []string {
		if it := itemOf(m); it != nil {
			return []string{it.tag()}
		}
		return nil
	}
	t.OutcomeOf = func(m *apitypes.Message) string {
		if it := itemOf(m); it != nil && !t.Restored { // after a restore, the operator discards what has arrived
			return a.outcomeOf(it)
		}
		return ""
	}
	for _, p := range a.ports {
		if p.take != nil {
			p.taken.Interrupted = p.proxy != nil || p.service != nil
			p.taken.Overwrites = slices.ContainsFunc(a.oracle.items, func(it *item) bool { return it.superseded })
			t.Destinations[p.fullName()] = &p.taken
		}
	}
	return t
}

// outcomeOf returns the outcome of an item's message, or "" if there are several possibilities.
func (a *application) outcomeOf(it *item) string {
	hasFailures := slices.ContainsFunc(a.endpoints(), func(e *endpoint) bool { return e.FailedTo != "" })
	switch {
	case it.superseded || a.oracle.missing(it) || hasFailures:
		return ""
	case it.outputs != nil:
		return apitypes.OutcomeDelivered
	case len(a.ports) == 1:
		return apitypes.OutcomeDiscarded
	}
	return "" // another port may have taken the bad item
}
