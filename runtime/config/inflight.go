package config

import (
	"bytes"
	"cmp"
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

// WithAdapterDefaults returns the deployment with the settings that depend on its adapters: the defaults
// of max_in_flight, and its [Deployment.KeptSettings]. Only messages that are in flight together share a
// ledger commit, so the general max_in_flight starves a fast broker. The result shares values with d,
// which may be nil.
func (d *Deployment) WithAdapterDefaults(adapters map[string]AdapterFacts) *Deployment {
	if d == nil {
		return nil
	}
	out := *d
	out.SendPorts = maps.Clone(d.SendPorts)
	out.ReceiveLocations = maps.Clone(d.ReceiveLocations)
	out.applyKeptSettings(adapters)
	sends, receives := inFlightSchemas{}, inFlightSchemas{}
	capacity := map[string]inFlight{} // zero for a port at which more messages would only wait
	for name, p := range d.SendPorts {
		declared := sends.of(p.Adapter, adapters[p.Adapter].SendSchema).at(p.Endpoint)
		switch {
		case p.Ordered:
			continue
		case p.Adapter == batchconfig.Adapter && p.defaultInFlight:
			p.MaxInFlight = gatheringInFlight
		case p.Rate != "":
		case p.defaultInFlight:
			p.MaxInFlight = max(generalInFlight, declared.always, declared.sends)
			capacity[name] = declared
		default:
			capacity[name] = declared.setTo(p.MaxInFlight)
		}
		out.SendPorts[name] = p
	}
	limits := map[string]flightLimit{}
	for name, p := range d.SendPorts {
		most, reason := portLimit(p, capacity[name])
		limits[name] = flightLimit{most, reason}
	}
	reach := d.Reach()
	for name, l := range out.ReceiveLocations {
		l.SettleAfter = cmp.Or(l.SettleAfter, settleAfterChain)
		if l.defaultInFlight {
			declared := receives.of(l.Adapter, adapters[l.Adapter].ReceiveSchema).at(l.Endpoint)
			d.limitInFlight(&l, flightPath{source: declared, ports: reach(name), byPort: limits})
		}
		out.ReceiveLocations[name] = l
	}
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

// SameAs reports whether two deployments have the same settings in their files.
func (d *Deployment) SameAs(other *Deployment) bool {
	is, err1 := d.EncodeForLedger()
	was, err2 := other.EncodeForLedger()
	return err1 == nil && err2 == nil && bytes.Equal(is, was)
}
