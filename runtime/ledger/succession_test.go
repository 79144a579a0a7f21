package ledger

import (
	"fmt"
	"slices"
	"testing"
)

// withItemLeftAtSource returns a machine whose location orders has delivered and kept an item in /in.
func withItemLeftAtSource(t *testing.T, version uint32) *Machine {
	m := owned(t, version, map[string]string{"orders": "ftp://a 1 /in", "idle": "ftp://a 7 /in"})
	c := taken("orders", "a")
	c.GetFates().Changes[0].GetIntend().Likeness = 1
	do(t, m, c)
	return m
}

func TestNewLocationPredecessors(t *testing.T) {
	for name, c := range map[string]struct {
		version     uint32
		orders, new string
		want        []Predecessor
	}{
		"divided by pattern":    {5, "ftp://a 2 /in", "ftp://a 3 /in", []Predecessor{{"orders", "orders", true}}},
		"one without fates yet": {6, "ftp://a 1 /in", "ftp://a 3 /in", []Predecessor{{"idle", "idle", true}}},
		"divided by folder":     {5, "ftp://a 2 /in", "ftp://a 3 /in/sub", []Predecessor{{"orders", "orders", false}}},
		"added beside it":       {5, "ftp://a 1 /in", "ftp://a 3 /in", nil},
		"another source":        {5, "ftp://a 2 /in", "ftp://b 3 /in", nil},
		"replicas of version 4": {4, "ftp://a 2 /in", "ftp://a 3 /in", nil},
	} {
		m := withItemLeftAtSource(t, c.version)
		do(t, m, reading(2, 2000, map[string]string{"orders": c.orders, "idle": "ftp://a 8 /in", "new": c.new}, nil))
		if got, _ := PredecessorsOf(m.s, RecordOf(m.s, "new")); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestChangedItemKeysHoldLocationUntilRollback(t *testing.T) {
	m := withItemLeftAtSource(t, 5)
	previous := ""
	for _, step := range []struct {
		reads, keys string
		held        bool
	}{
		{"ftp://a 2 /in", "", false},
		{"ftp://a 3 /in", "retake: never", true},
		{"ftp://a 4 /in", "retake: never", true},
		{"ftp://a 2 /in", "", false},
		{"ftp://a 5 /other", "retake: never", false},
	} {
		c := reading(m.version()+1, 2000, map[string]string{"orders": step.reads, "elsewhere": "ftp://b " + fmt.Sprint(m.version())}, nil)
		c.GetDeploy().Sources["orders"].ItemKeys = step.keys
		c.GetDeploy().PreviousItemKeys = map[string]string{"orders": previous}
		previous = step.keys
		do(t, m, c)
		if held := m.s.Held["orders"] != nil; held != step.held || m.s.Held["elsewhere"] != nil {
			t.Errorf("%s with keys %q: holds are %v, want orders held: %t", step.reads, step.keys, m.s.Held, step.held)
		}
	}
}
