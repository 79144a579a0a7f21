package view

import (
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// clonesIn returns one entry for each node name that any node has seen used by two nodes.
func clonesIn(reports map[string]Report) (clones []api.Clone) {
	for _, node := range slices.Sorted(maps.Keys(reports)) {
		for _, c := range reports[node].Clones {
			if !slices.ContainsFunc(clones, func(known api.Clone) bool { return known.Name == c.Name }) {
				clones = append(clones, c)
			}
		}
	}
	return clones
}
