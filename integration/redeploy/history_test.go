package redeploy

import (
	"fmt"
	"math/rand/v2"
	"time"
)

const (
	// remembered is the number of deployments for which the ledger retains the items of an
	// unread source. rollback is how far back a rollback can go.
	remembered = 20
	rollback   = 8
)

// version is a plan that was deployed.
type version struct {
	plan plan
	at   time.Time
}

// past is the deployment history.
type past struct {
	history []version
	read    [feeds][2]int // the newest deployment that reads each place, by number
}

func (h *past) newest() plan { return h.history[len(h.history)-1].plan }

func (h *past) add(p plan) {
	h.history = append(h.history, version{p, time.Now()})
	for f, l := range p.Feeds {
		if !l.Out {
			h.read[f][l.Place] = len(h.history)
		}
	}
}

// next returns a valid next plan and a description of the change.
func (h *past) next(rng *rand.Rand) (p plan, what string) {
	if len(h.history) == 1 {
		// Reusing a name for a folder that was never read would look like a location whose
		// folder changed.
		return h.newest().last(1), "everything at its other place"
	}
	p, what = h.newest().changed(rng)
	if n := len(h.history); n > 2 && rng.IntN(5) == 0 {
		back := 2 + rng.IntN(min(rollback, n-1))
		p, what = h.history[n-back].plan, fmt.Sprintf("back to deployment %d", n-back+1)
	}
	// A source that stays unread for too long is forgotten, as documented.
	for f := range p.Feeds {
		for place := range places[f] {
			if len(h.history)-h.read[f][place] > remembered-rollback {
				p.Feeds[f].Place, p.Feeds[f].Out = place, false
				what += fmt.Sprintf(", %s: place %d again", folders[f], place)
			}
		}
	}
	return p, what
}
