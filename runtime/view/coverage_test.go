package view

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

func TestCoverage(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2026, 3, n, 0, 0, 0, 0, time.UTC) }
	own := func(c tracking.Coverage) *nodeCoverage { return &nodeCoverage{Own: c} }
	whole := own(tracking.Coverage{Created: day(1)})
	trimmed := own(tracking.Coverage{Created: day(1), Removed: day(10)})
	crashed := own(tracking.Coverage{Created: day(1), Gaps: []tracking.Gap{{From: day(4), To: day(5), Crash: true}}})
	withReplica := &nodeCoverage{Own: whole.Own, Replicas: map[string]period{"b": {day(2), day(20)}}}
	cluster := historyFacts{members: []string{"a", "b"}, deployed: day(2)}
	restored := cluster
	restored.restored = true
	quiet := own(tracking.Coverage{Created: day(1), Untracked: map[string]tracking.Gap{"in": {From: day(4), To: day(5)}}})
	cluster.selects = func(string) bool { return true }
	removed := func(at int, drained bool) historyFacts {
		r := &pb.Removal{Node: "b", AtMs: day(at).UnixMilli(), Drained: drained, ExpiredMs: day(at - 1).UnixMilli()}
		return historyFacts{members: []string{"a"}, deployed: day(2), removals: []*pb.Removal{r}}
	}
	type nodes = map[string]*nodeCoverage
	for name, test := range map[string]struct {
		nodes    nodes
		facts    historyFacts
		asked    period
		complete bool
		since    time.Time
		missing  []string
	}{
		"nothing was ever removed":   {nodes: nodes{"a": whole, "b": whole}, facts: cluster, complete: true},
		"a node joined later":        {nodes: nodes{"a": whole, "b": own(tracking.Coverage{Created: day(9)})}, facts: cluster, complete: true},
		"before one node's start":    {nodes: nodes{"a": whole, "b": trimmed}, facts: cluster, asked: period{From: day(9)}, since: day(10)},
		"after it":                   {nodes: nodes{"a": whole, "b": trimmed}, facts: cluster, asked: period{From: day(10)}, since: day(10), complete: true},
		"a restored cluster":         {nodes: nodes{"a": whole, "b": whole}, facts: restored, since: day(1)},
		"over a crash":               {nodes: nodes{"a": whole, "b": crashed}, facts: cluster, asked: period{day(3), day(6)}},
		"after a crash":              {nodes: nodes{"a": whole, "b": crashed}, facts: cluster, asked: period{From: day(6)}, complete: true},
		"a node is down":             {nodes: nodes{"a": whole}, facts: cluster, missing: []string{"b"}},
		"its replica has the period": {nodes: nodes{"a": withReplica}, facts: cluster, asked: period{day(3), day(6)}, complete: true},
		"its replica ends too early": {nodes: nodes{"a": withReplica}, facts: cluster, asked: period{From: day(3)}, missing: []string{"b"}},
		"a location kept no history": {nodes: nodes{"a": whole, "b": quiet}, facts: cluster},
		"since it keeps one":         {nodes: nodes{"a": whole, "b": quiet}, facts: cluster, asked: period{From: day(6)}, complete: true},
		"a misspelled port":          {nodes: nodes{"a": whole}, facts: historyFacts{unknown: []string{"port x"}}},
		"a drained node was removed": {nodes: nodes{"a": withReplica}, facts: removed(21, true), complete: true},
		"and then its replica":       {nodes: nodes{"a": whole}, facts: removed(21, true)},
		"after the removal":          {nodes: nodes{"a": whole}, facts: removed(21, true), asked: period{From: day(22)}, complete: true},
		"a crashed node was removed": {nodes: nodes{"a": withReplica}, facts: removed(21, false)},
		"and its name returned":      {nodes: nodes{"a": withReplica}, facts: removed(10, false), asked: period{From: day(8)}},
		"before that crash":          {nodes: nodes{"a": withReplica}, facts: removed(10, false), asked: period{day(3), day(8)}, complete: true},
	} {
		got := coverageIn(test.asked, &clusterPage{nodes: test.nodes}, test.facts)
		if got.Complete != test.complete || got.Complete != (len(got.Gaps) == 0) || !slices.Equal(got.MissingNodes, test.missing) {
			t.Errorf("%s: got %+v", name, got)
		}
		if want := api.Time(test.since); (got.Since == nil) != (want == nil) || want != nil && !got.Since.Equal(*want) {
			t.Errorf("%s: begins at %v, want %v", name, got.Since, want)
		}
	}
}

func TestNodesOfTheBackupHaveNoHistoryAfterTheRestore(t *testing.T) {
	s := &pb.State{
		Records: map[string]*pb.Record{"in": {RestoredMs: 2000}, "deployed-during-the-hold": {RestoredMs: 3000}},
		Nodes:   map[string]*pb.Node{"old": {Registered: 1}, "returned": {Registered: 3}},
		Sessions: map[string]*pb.Session{
			"1": {Node: "old", Registered: 1, RegisteredAtMs: 1000},
			"2": {Node: "returned", Registered: 2, RegisteredAtMs: 1000},
			"3": {Node: "returned", Registered: 3, RegisteredAtMs: 2500},
		},
	}
	if left := leftBehind(s, time.UnixMilli(4000)); !left["old"] || left["returned"] {
		t.Errorf("after the restore: %v", left)
	}
	if left := leftBehind(s, time.UnixMilli(1500)); left["old"] {
		t.Error("a period that starts before the restore needs the old node")
	}
}
