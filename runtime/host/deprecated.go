package host

import (
	"slices"

	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// Port is one send port of a host.
//
// Deprecated: Use [Endpoint].
type Port struct {
	Name   string
	Limits exchange.PortLimits
}

// withDeprecated translates the deprecated fields into Endpoints.
func (h Handler) withDeprecated() Handler {
	h.Endpoints = slices.Clip(h.Endpoints) // appending must not write to the caller's array
	for _, name := range h.Locations {
		h.Endpoints = append(h.Endpoints, Endpoint{Name: name, Receive: true})
	}
	for _, p := range h.Ports {
		h.Endpoints = append(h.Endpoints, Endpoint{Name: p.Name, MaxInFlight: p.Limits.MaxInFlight, Rate: p.Limits.Rate})
	}
	return h
}
