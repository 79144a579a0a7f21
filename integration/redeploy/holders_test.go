package redeploy

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// An owner learns of a deployment only after it is committed. Until it has yielded, it must be able
// to finish the items of the locations that it ran, whichever names and sources they have now.
func TestGroupsCanFinishTheirItemsAfterAnyDeployment(t *testing.T) {
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 3))
		l := newLedger(t)
		var h past
		running := map[string]string{} // group by record
		p, what := firstPlan(), "the first"
		for range 100 {
			h.add(p)
			version := uint64(len(h.history))
			l.deploy(version, &p)
			for record, group := range running {
				if err := l.tryTake(group, record, fmt.Sprint("item ", version)); err != nil {
					t.Fatalf("seed %d, deployment %d (%s): %v", seed, version, what, err)
				}
			}
			l.yield(version)
			clear(running)
			for _, read := range p.Feeds {
				if !read.Out {
					running[ledger.RecordOf(l.m.State(), read.Name)] = groups[read.Host]
				}
			}
			p, what = h.next(rng)
		}
	}
}
