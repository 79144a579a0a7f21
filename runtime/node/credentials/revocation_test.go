package credentials

import (
	"testing"
	"time"
)

func TestRevocationLetsAnOutdatedReplicaCatchUp(t *testing.T) {
	removal := time.UnixMilli(1_000_000)
	before, after := removal.Add(-time.Hour), removal.Add(time.Hour)
	for name, c := range map[string]struct {
		removed bool
		issued  time.Time
		leader  string
		want    bool
	}{
		"old certificate":                {removed: true, issued: before, leader: "a", want: true},
		"old certificate, no leader":     {removed: true, issued: before, want: true},
		"old certificate after a rejoin": {issued: before, leader: "c", want: true},
		"renewed by the removed node":    {removed: true, issued: after, leader: "a", want: true},
		"rejoined":                       {issued: after, leader: "a"},
		"unseen rejoin, no leader":       {removed: true, issued: after},
		"unseen rejoin of the leader":    {removed: true, issued: after, leader: "c"},
	} {
		r := revocation{node: "c", untilMs: removal.UnixMilli(), removed: c.removed}
		if got := r.covers(c.issued, c.leader); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
