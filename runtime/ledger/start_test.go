package ledger

import (
	"strings"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestStartNewSkipsOnlyOnce(t *testing.T) {
	// A step deploys LOCATION@SOURCE, finishes skipping, or restores a backup. "!" omits start: new.
	for steps, want := range map[string]string{
		"a@x":                "skipping",
		"a@x a@x":            "skipping",
		"a@x b@x":            "skipping",
		"a@typo a@x":         "skipping",
		"a@x finish a@x":     "running",
		"a@x finish b@x":     "running",
		"a@x finish b@y a@x": "running",
		"a@x finish a@y":     "held",
		"a@x finish a@y a@x": "running",
		"a@x a@y finish a@x": "held",
		"a@x b@y a@x":        "held",
		"a@x a@x!":           "held",
		"a@x restore a@x":    "held",
		"a@x finish restore": "held",
		"b@y restore a@x":    "held",
	} {
		m := NewMachine()
		m.s.Version = MachineVersion
		record := ""
		for step := range strings.FieldsSeq(steps) {
			var err error
			switch location, source, _ := strings.Cut(step, "@"); step {
			case "finish":
				err = m.releaseLocation(&pb.ReleaseLocation{Record: record})
			case "restore":
				m.holdAll(7)
			default:
				c := deployOf(m.version()+1, location)
				identity, startAll := strings.CutSuffix(source, "!")
				c.GetDeploy().Sources[location] = &pb.Source{Identity: identity, StartNew: !startAll}
				err = m.Apply(m.s.Index+1, c)
				record = RecordOf(m.s, location)
			}
			if err != nil {
				t.Fatalf("%s: %s: %v", steps, step, err)
			}
		}
		got := "running"
		if h := m.s.Held[record]; isSkipping(h) {
			got = "skipping"
			if h.SkipUntilMs == 0 {
				t.Errorf("after %s, the hold has no deadline", steps)
			}
		} else if h != nil {
			got = "held"
		}
		if got != want {
			t.Errorf("after %s, the location is %s, want %s", steps, got, want)
		}
	}
}
