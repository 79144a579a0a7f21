package bindings

import (
	"cmp"
	"fmt"
	"slices"
)

// Plan summarizes the blockers.
type Plan struct {
	Work []Work `json:"work"`
	// Next has the ranks of the fewest blockers that free a flow. Of several such sets, it is the
	// one that frees the most, and Frees is their number.
	Next  []int `json:"next"`
	Frees int   `json:"frees"`
}

// Work counts the blockers of one kind.
type Work struct {
	Kind     string `json:"kind"`
	Title    string `json:"title"`
	Blockers int    `json:"blockers"`
	Flows    int    `json:"flows"`
	// Frees counts the flows that need no other kind of work.
	Frees int `json:"frees"`
}

var workTitles = map[causeKind]string{
	causeAdapter:       "Replace adapters",
	causeComponent:     "Replace pipeline components",
	causeFilter:        "Rewrite filters",
	causeInvalid:       "Fix validation errors",
	causeMap:           "Supply or adapt maps",
	causeOrchestration: "Replace orchestrations",
	causePipeline:      "Supply or adapt pipelines",
	causeRouting:       "Find missing subscribers",
	causeSchema:        "Supply or adapt schemas",
	causeSetting:       "Decide on port settings",
}

// planner builds a Plan, and sets Frees in the blockers.
type planner struct {
	plan     Plan
	blockers []Blocker
	byKind   map[string]*Work
	bySet    map[string]int // counts the flows that have the same blockers
}

func newPlanner(blockers []Blocker) *planner {
	p := &planner{plan: Plan{Work: []Work{}, Next: []int{}}, blockers: blockers, byKind: map[string]*Work{}, bySet: map[string]int{}}
	for _, b := range blockers {
		if p.byKind[b.Kind] == nil {
			p.byKind[b.Kind] = &Work{Kind: b.Kind, Title: cmp.Or(workTitles[causeKind(b.Kind)], b.Kind)}
		}
		p.byKind[b.Kind].Blockers++
	}
	return p
}

// addFlow takes the sorted ranks of all of a flow's blockers.
func (p *planner) addFlow(ranks []int) {
	if len(ranks) == 0 {
		return
	}
	if len(ranks) == 1 {
		p.blockers[ranks[0]-1].Frees++
	}
	kinds := map[string]bool{}
	for _, rank := range ranks {
		kinds[p.blockers[rank-1].Kind] = true
	}
	for kind := range kinds {
		p.byKind[kind].Flows++
		if len(kinds) == 1 {
			p.byKind[kind].Frees++
		}
	}
	fewer := p.plan.Frees == 0 || len(ranks) < len(p.plan.Next)
	if !fewer && len(ranks) > len(p.plan.Next) {
		return
	}
	set := fmt.Sprint(ranks)
	if p.bySet[set]++; fewer || p.bySet[set] > p.plan.Frees {
		p.plan.Next = slices.Clone(ranks)
		p.plan.Frees = p.bySet[set]
	}
}

func (p *planner) finish() Plan {
	for _, w := range p.byKind {
		p.plan.Work = append(p.plan.Work, *w)
	}
	slices.SortFunc(p.plan.Work, func(a, b Work) int {
		return cmp.Or(b.Frees-a.Frees, b.Flows-a.Flows, cmp.Compare(a.Kind, b.Kind))
	})
	return p.plan
}
