package reach

import (
	"testing"
	"time"
)

func TestProbesSlowDownToEvery30Minutes(t *testing.T) {
	n := &network{reaches: map[string]string{"a": "x", "b": "x"}}
	s := &Search{Node: "a", Probe: n.probe}
	now := time.Now()
	for range 2 { // the delay reaches its limit in the first pass
		n.connections = 0
		for end := now.Add(3 * time.Hour); now.Before(end); now = now.Add(30 * time.Second) {
			s.Next(t.Context(), situation("a", x, y), now)
		}
	}
	if n.connections != 6 {
		t.Errorf("%d connections in three hours, want 6", n.connections)
	}
}
