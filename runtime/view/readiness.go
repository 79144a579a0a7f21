package view

import (
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/readiness"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

// addReadiness adds to each node's status the impact of its failure.
func (v *View) addReadiness(s *api.Status, c placement.Cluster, reports map[string]Report) {
	facts := readiness.Facts{Status: s, Placement: c, Obstacles: map[string][]readiness.Obstacle{}, Restarting: map[string]bool{}}
	facts.Removed = v.removedNodes()
	for node, r := range reports {
		facts.Obstacles[node] = r.Obstacles
	}
	for _, m := range v.cfg.Members() {
		facts.Restarting[m.Name] = m.State == membership.Left && time.Since(m.Since) < plannedRestartGrace
	}
	assessed := readiness.Assess(facts)
	for i := range s.Nodes {
		s.Nodes[i].Readiness = assessed[s.Nodes[i].Name]
	}
	v.risks.store(assessed, time.Now())
}

// maxRiskAge is how long the counts are exported. The leader refreshes them every ten seconds.
const maxRiskAge = time.Minute

// riskCounts caches the latest assessment for the metrics, because a scrape must not wait for other
// nodes.
type riskCounts struct {
	latest atomic.Pointer[countedRisks]
}

type countedRisks struct {
	at     time.Time
	byNode map[string]map[string]int // by node and kind
}

func (r *riskCounts) store(assessed map[string]*api.Readiness, now time.Time) {
	counted := &countedRisks{at: now, byNode: map[string]map[string]int{}}
	for node, n := range assessed {
		counted.byNode[node] = map[string]int{}
		seen := map[[2]string]bool{} // a host can be at risk for several reasons
		for _, risk := range n.Risks {
			if key := [2]string{risk.Kind, risk.Name}; !seen[key] {
				seen[key] = true
				counted.byNode[node][risk.Kind]++
			}
		}
	}
	r.latest.Store(counted)
}

func (r *riskCounts) load(now time.Time) map[string]map[string]int {
	if counted := r.latest.Load(); counted != nil && now.Sub(counted.at) < maxRiskAge {
		return counted.byNode
	}
	return nil
}
