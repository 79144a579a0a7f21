package alerts

import (
	"maps"
	"slices"
	"strings"
)

// DuplicateNode is a running node of another cluster that has the same origin as this one.
type DuplicateNode struct {
	Name, Address, Cluster string
	// Original is true if this cluster was restored or recovered from that one.
	Original bool
}

// duplicateClusters adds one alert for each other cluster. Only an operator knows which should run.
func (l *list) duplicateClusters() {
	nodes := map[string][]string{}
	original := map[string]bool{}
	for _, n := range l.facts.Duplicates {
		nodes[n.Cluster] = append(nodes[n.Cluster], n.Name+" ("+n.Address+")")
		original[n.Cluster] = n.Original
	}
	for _, cluster := range slices.Sorted(maps.Keys(nodes)) {
		title := "a restored or recovered copy of this cluster is running"
		if original[cluster] {
			title = "this cluster is a restored or recovered copy, and the original is running"
		}
		slices.Sort(nodes[cluster])
		where := strings.Join(slices.Compact(nodes[cluster]), ", ")
		l.add(l.clusterSubject(), alert{
			typ: typeClusterDuplicated, id: "duplicate " + cluster, title: title,
			cause: "the other cluster runs on " + where + "; while both have a quorum, they can read the same sources and deliver messages twice",
			action: "if the copy is a test or a mistake, stop its nodes; if it has replaced the original, stop the original's nodes; " +
				"then check the destinations for duplicates",
		})
	}
}

func (l *list) rehearsal() {
	l.add(l.clusterSubject(), alert{
		typ: typeRehearsal, id: "rehearsal", applications: everyone,
		title:  "this is a restore rehearsal, not production",
		cause:  "the node joins no other node, sends no notifications and starts no endpoints",
		action: "when you are done, stop it and delete its data directory and node file",
	})
}
