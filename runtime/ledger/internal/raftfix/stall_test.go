package raftfix

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestLeaderResignsWithoutProgress(t *testing.T) {
	const idle, open, refused, done, follows = "idle", "open", "refused", "done", "follows"
	look := func(p *StallDetector, what string) (bool, int) {
		switch what {
		case refused:
			p.Record(raft.ErrLeadershipTransferInProgress)
		case done:
			p.Record(nil)
		}
		return p.Check(what != follows, what == open)
	}
	for _, c := range []struct {
		name    string
		between []string // occasional events
		want    int      // number of checks until the leader gives up, 0 for never
	}{
		{"a proposal hangs", []string{open}, StalledChecks},
		{"proposals are refused", []string{refused}, StalledChecks},
		{"few are, and nothing is committed between them", []string{idle, refused}, 2 * StalledChecks},
		{"nobody asks", []string{idle}, 0},
		{"it is slow", []string{open, open, open, done}, 0},
		{"it loses the leadership", []string{open, open, follows}, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, got := &StallDetector{}, 0
			for i := range 10 * StalledChecks {
				if giveUp, _ := look(p, c.between[i%len(c.between)]); giveUp {
					got = i + 1
					break
				}
			}
			if got != c.want {
				t.Errorf("resigned at check %d, want %d", got, c.want)
			}
		})
	}
	t.Run("ever more seldom", func(t *testing.T) {
		p, last := &StallDetector{}, 0
		for i, attempt := 1, 0; attempt < 4; i++ {
			giveUp, before := look(p, open)
			if !giveUp {
				continue
			}
			if want := StalledChecks << attempt; i-last != want || before != attempt {
				t.Errorf("attempt %d after %d checks, want %d after %d", before, i-last, attempt, want)
			}
			last = i
			attempt++
		}
	})
}
