package simulation

import (
	"slices"
	"strings"
	"testing"
)

// switchedOff is how many schedules may be needed to detect that a mechanism is switched
// off. The rarest detection occurs in about one schedule of a hundred.
const switchedOff = 3000

// knownSeeds spare the long searches. A seed does not fix all timing, so each gets knownSeedTries runs.
var knownSeeds = map[sabotage][]uint64{fromAnswer: {147}, hurried: {584, 1352}}

const knownSeedTries = 10

// TestCheckersDetectDisabledMechanisms disables one safety mechanism at a time. If that caused
// no violation, the checkers would prove nothing.
func TestCheckersDetectDisabledMechanisms(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: searches hundreds of simulated schedules")
	}
	for _, s := range sabotages {
		t.Run(strings.ReplaceAll(string(s), " ", "-"), func(t *testing.T) {
			detects := func(from, to uint64) (seen bool) {
				simulate(t, job{From: from, To: to, Sabotage: s, First: true}, func(o outcome) {
					if len(o.Violations) > 0 && !seen {
						seen = true
						t.Logf("seed %d: %s", o.Seed, o.Violations[0])
					}
				})
				return seen
			}
			for _, seed := range slices.Repeat(knownSeeds[s], knownSeedTries) {
				if detects(seed, seed+1) {
					return
				}
			}
			if !detects(0, switchedOff) {
				t.Errorf("no violation in %d schedules", switchedOff)
			}
		})
	}
}

// TestFailingSeedsReproduce reruns failing schedules. Residual randomness may change the outcome
// of a few, which is why TestSeed tries more than once.
func TestFailingSeedsReproduce(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: searches hundreds of simulated schedules")
	}
	const seeds, times = 6, 4
	var failing []uint64
	for from := uint64(0); len(failing) < seeds && from < switchedOff; from += 20 {
		simulate(t, job{From: from, To: from + 20, Sabotage: blind}, func(o outcome) {
			if len(o.Violations) > 0 {
				failing = append(failing, o.Seed)
			}
		})
	}
	slices.Sort(failing)
	if len(failing) < seeds {
		t.Fatalf("only %d seeds fail, too few for a conclusion", len(failing))
	}
	again, runs, traces := 0, 0, map[uint64]int{}
	for _, seed := range failing[:seeds] {
		for range times {
			simulate(t, job{From: seed, To: seed + 1, Sabotage: blind, Full: true}, func(o outcome) {
				if o.Done {
					return
				}
				runs++
				traces[o.Trace]++
				if len(o.Violations) > 0 {
					again++
				}
			})
		}
	}
	t.Logf("%d of %d runs of %d failing seeds failed again; they had %d different traces", again, runs, seeds, len(traces))
	if again < runs/2 {
		t.Error("too few failing seeds reproduce")
	}
}
