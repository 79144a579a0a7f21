// Package restorerisk finds the send ports at which repeating a message after a restore can do more
// harm than a reported duplicate.
package restorerisk

import (
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/propertyrole"
	"github.com/fairlead-io/fairlead/sdk"
)

// Flows follows messages through a deployment's batches and embedded queues. Safe for concurrent use.
type Flows struct {
	deployment *config.Deployment
	roles      map[string]propertyrole.Roles // by adapter
	reach      func(location string) []string
	// readers has an entry for each port that feeds a batch or an embedded queue.
	readers map[string][]string
}

// New returns the flows of a deployment.
func New(d *config.Deployment, adapters map[string]config.AdapterFacts, queues []apitypes.QueueUse) *Flows {
	f := &Flows{deployment: d, roles: map[string]propertyrole.Roles{}, reach: d.Reach(), readers: map[string][]string{}}
	for name := range adapters {
		f.roles[name] = propertyrole.Parse(adapters[name].SendSchema)
	}
	for _, q := range queues {
		for _, port := range q.Ports {
			f.readers[port] = q.Locations
		}
	}
	for location := range d.ReceiveLocations {
		if port := d.BatchPortOf(location, true); port != "" {
			f.readers[port] = []string{location}
		}
	}
	return f
}

// At returns why a port must not repeat a message, or "". rolledBack means that a restore also takes
// the port's destination back in time.
func (f *Flows) At(port string) (harm string, rolledBack bool) {
	if f.overwrites(port) {
		return "sending it again could overwrite a newer file", false
	}
	_, rolledBack = f.readers[port]
	// The onward ports get a new message, which is no longer in doubt.
	for _, next := range f.onward(port) {
		switch p := f.deployment.SendPorts[next]; {
		case f.overwrites(next):
			return fmt.Sprintf("port %q could overwrite a newer file with it", next), rolledBack
		case len(p.Counters) > 0:
			return fmt.Sprintf("port %q would give it a new number", next), rolledBack
		case p.InDoubt == "suspend":
			return fmt.Sprintf("port %q would send it despite in_doubt: suspend", next), rolledBack
		}
	}
	return "", rolledBack
}

// onward returns the ports that a port's messages can reach through batches and embedded queues.
func (f *Flows) onward(port string) []string {
	all := []string{port}
	for i := 0; i < len(all); i++ {
		for _, location := range f.readers[all[i]] {
			for _, next := range f.reach(location) {
				if !slices.Contains(all, next) {
					all = append(all, next)
				}
			}
		}
	}
	return all[1:]
}

// overwrites reports whether one of a port's messages can replace the file of another.
func (f *Flows) overwrites(port string) bool {
	p := f.deployment.SendPorts[port]
	name, replaces := f.roles[p.Adapter].ReplacedName(p.Endpoint)
	t, err := sdk.ParseTemplate(name)
	if !replaces || err != nil {
		return replaces
	}
	unique := []string{"fairlead.id"}
	if f.deployment.BatchPortOf(port, false) != "" {
		unique = append(unique, "batch.id", "batch.name")
		if len(p.Steps) == 0 { // a step may rename the batch
			unique = append(unique, "filename")
		}
	}
	return !slices.ContainsFunc(t.Properties(), func(property string) bool { return slices.Contains(unique, property) })
}
