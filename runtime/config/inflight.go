package config

import (
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
)

// The default of max_in_flight depends on the adapters, which change with upgrades. A parsed
// deployment therefore has the general default and remembers where the file sets no value.

const (
	// generalInFlight and maxInFlightLimit are the schema's default and maximum for max_in_flight.
	generalInFlight  = 16
	maxInFlightLimit = 4096
	// gatheringInFlight is high because the concurrent messages of a batch share their writes.
	gatheringInFlight = 256
)

// WithAdapterDefaults returns the deployment with the defaults that its adapters declare: those for
// its version of the defaults, and those for max_in_flight. Only messages that are in flight together
// share a ledger commit, so the general max_in_flight starves a fast broker. The result shares values
// with d, which may be nil.
func (d *Deployment) WithAdapterDefaults(adapters map[string]AdapterFacts) *Deployment {
	if d == nil {
		return nil
	}
	return d.withDefaults(newDefaultTables(adapters))
}

// WithStoredDefaults is like [Deployment.WithAdapterDefaults] for one application that is about to be
// stored. It omits the settings that are newer than the application's version of the defaults.
func (d *Deployment) WithStoredDefaults(adapters map[string]AdapterFacts) *Deployment {
	return d.withDefaults(storedDefaultTables(adapters, d.Defaults))
}

func (d *Deployment) withDefaults(tables defaultTables) *Deployment {
	adapters := tables.adapters
	out := *d
	out.SendPorts = maps.Clone(d.SendPorts)
	out.ReceiveLocations = maps.Clone(d.ReceiveLocations)
	sends, receives := inFlightSchemas{}, inFlightSchemas{}
	capacity := map[string]inFlight{} // zero for a port at which more messages would only wait
	for name, p := range d.SendPorts {
		declared := sends.of(p.Adapter, adapters[p.Adapter].SendSchema).at(p.Endpoint, d.defaultsOf(name))
		switch {
		case p.Ordered:
			continue
		case p.Adapter == batchconfig.Adapter && p.defaultInFlight:
			p.MaxInFlight = gatheringInFlight
		case p.Rate != "", len(p.Steps) > 0 && !d.hasInFlightRule(name):
		case p.defaultInFlight:
			p.MaxInFlight = max(generalInFlight, declared.always, declared.sends)
			capacity[name] = declared
		default:
			capacity[name] = declared.setTo(p.MaxInFlight)
		}
		out.SendPorts[name] = p
	}
	reach := d.Reach()
	for name, l := range d.ReceiveLocations {
		if !l.defaultInFlight {
			continue
		}
		declared := receives.of(l.Adapter, adapters[l.Adapter].ReceiveSchema).at(l.Endpoint, d.defaultsOf(name))
		path := flightPath{source: declared, ports: reach(name), byPort: capacity}
		if d.hasInFlightRule(name) {
			d.limitInFlight(&l, path)
		} else {
			d.keepEarlierInFlight(&l, path)
		}
		out.ReceiveLocations[name] = l
	}
	out.addVersionedDefaults(tables)
	return &out
}

// MinInFlight returns the limit that applies instead of MaxInFlight while deliveries are slow, or 0.
func (l ReceiveLocation) MinInFlight() int { return l.minInFlight }

// PacesOffers reports whether the adapter is configured with MinInFlight, and is granted the rest as it runs.
func (l ReceiveLocation) PacesOffers() bool { return l.widens }

// unsetInFlight lists the endpoints whose file sets no max_in_flight, sorted by name. The ledger stores
// it beside their values, which only nodes that do not know this list use.
type unsetInFlight struct {
	Locations []string `json:"receive_locations,omitempty"`
	Ports     []string `json:"send_ports,omitempty"`
}

func (u unsetInFlight) isEmpty() bool { return len(u.Locations)+len(u.Ports) == 0 }

func (c *deploymentCheck) unsetInFlight() unsetInFlight {
	in := func(section string) []string {
		return slices.DeleteFunc(slices.Sorted(slices.Values(c.names(section))), func(name string) bool {
			return c.root.child(section).child(name).child("max_in_flight") != nil
		})
	}
	return unsetInFlight{Locations: in("receive_locations"), Ports: in("send_ports")}
}

func (d *Deployment) unsetInFlight() unsetInFlight {
	return unsetInFlight{
		Locations: slices.DeleteFunc(sortedKeys(d.ReceiveLocations), func(name string) bool { return !d.ReceiveLocations[name].defaultInFlight }),
		Ports:     slices.DeleteFunc(sortedKeys(d.SendPorts), func(name string) bool { return !d.SendPorts[name].defaultInFlight }),
	}
}

// resetInFlight gives the listed endpoints the general default, and marks it as a default.
func (d *Deployment) resetInFlight(u unsetInFlight) {
	for _, name := range u.Locations {
		if l, ok := d.ReceiveLocations[name]; ok {
			l.MaxInFlight = generalInFlight
			l.defaultInFlight = true
			d.ReceiveLocations[name] = l
		}
	}
	for _, name := range u.Ports {
		if p, ok := d.SendPorts[name]; ok {
			p.MaxInFlight = generalInFlight
			p.defaultInFlight = true
			d.SendPorts[name] = p
		}
	}
}

// IsAsWritten reports whether a stored deployment has the same settings as this parsed one, whichever
// defaults applied when it was stored. name and source are the stored deployment's file.
func (d *Deployment) IsAsWritten(encoded []byte, name string, source []byte) bool {
	stored, err := DecodeDeployment(encoded)
	if err != nil {
		return false
	}
	// Releases up to 0.4.0 stored defaults like values from the file, so only the file tells them apart.
	if s, err := deploymentSchema(); err == nil && stored.unsetInFlight().isEmpty() {
		if c := readDeployment(name, source, Facts{}, s); c.root != nil {
			stored.resetInFlight(c.unsetInFlight())
		}
	}
	was, is := stored.unsetInFlight(), d.unsetInFlight()
	return slices.Equal(was.Locations, is.Locations) && slices.Equal(was.Ports, is.Ports) && d.equals(stored)
}
