package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// recordNotes names the locations whose sources cannot keep the versions of a record in order. These are
// not warnings, because many flows have no versions.
func (v *validator) recordNotes(d *config.Deployment) (notes []string) {
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		l := d.ReceiveLocations[name]
		explain := v.installed.facts[l.Adapter].UnnamedRecords
		if explain == nil || l.Ordered || l.IgnoresRecords() {
			continue
		}
		properties, err := json.Marshal(l.Endpoint)
		if err != nil {
			continue
		}
		reason, _ := explain(v.cmd.Context(), properties) // validation has reported an adapter that fails
		if reason != "" {
			notes = append(notes, fmt.Sprintf("location %s cannot name its records, because %s; if updates must arrive in order, set ordered: true", name, reason))
		}
	}
	return notes
}

func (c *cli) printNotes(r fileResult) {
	for _, note := range r.Notes {
		c.warnf("%s: note: %s", r.File, note)
	}
}
