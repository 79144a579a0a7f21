//go:build linux

package combinations

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestOracleAcceptsAnotherPortsAlertOnlyBehindAnOlderInput(t *testing.T) {
	for name, test := range map[string]struct{ ordered, olderArrived, want bool }{
		"behind an older input": {ordered: true, want: true},
		"first in line":         {ordered: true, olderArrived: true},
		"unordered":             {},
	} {
		l := tree{"at": "file-in", "to": list("out"), "failed_to": "errors", "ordered": test.ordered, "steps": []any{splitStep(1), failingStep}}
		d := tree{locations: tree{"in": l}, ports: tree{"out": tree{"at": "file-out"}, "errors": tree{"at": "file-errors"}}}
		bad := &input{number: 2, source: "file-in", atSource: true, line: badLine, lines: badLine}
		r := run{history: history{versions: []version{{deployment: d}}, inputs: []*input{{number: 1, source: "file-in", atSource: true}, bad}}}
		if test.olderArrived {
			r.arrivals = map[string]map[int][]arrival{"file-out": {1: {{}}}}
		}
		v := view{status: &api.Status{Attention: []api.Attention{{Kind: "port", Name: "out"}}}}
		if got := r.alerted(v, bad, r.currentPlan(bad)); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestOracleAcceptsABackupsRejectionOnlyIfThePortWasUnreachable(t *testing.T) {
	now := time.Now()
	earlier, later := now.Add(-time.Second), now.Add(time.Second)
	rejection := fault{place: "file-spare", rejection: true}
	for name, test := range map[string]struct {
		backupAfter any
		restarted   time.Time
		faults      []fault
		want        bool
	}{
		"host moved":         {"300ms", later, []fault{rejection}, true},
		"outage":             {"300ms", earlier, []fault{rejection, {place: "file-out"}}, true},
		"port was reachable": {"300ms", earlier, []fault{rejection}, false},
		"no backup_after":    {nil, later, []fault{rejection}, false},
		"backup accepts":     {"300ms", later, nil, false},
	} {
		out := tree{"at": "file-out", "backup": "spare", "backup_after": test.backupAfter}
		d := tree{locations: tree{"in": tree{"at": "file-in", "to": list("out")}}, ports: tree{"out": out, "spare": tree{"at": "file-spare"}}}
		h := history{versions: []version{{deployment: d}}, restarted: test.restarted, faults: test.faults}
		if got := h.maySuspend(&input{source: "file-in"}, now); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
