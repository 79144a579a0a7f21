package host

import (
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/exchange"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Port is one send port of a host.
//
// Deprecated: Use [Endpoint].
type Port struct {
	Name   string
	Limits exchange.PortLimits
}

// withDeprecated translates the deprecated fields into Endpoints and Start.
func (h Handler) withDeprecated() Handler {
	h.Endpoints = slices.Clip(h.Endpoints) // appending must not write to the caller's array
	for _, name := range h.Locations {
		h.Endpoints = append(h.Endpoints, Endpoint{Name: name, Receive: true})
	}
	for _, p := range h.Ports {
		h.Endpoints = append(h.Endpoints, Endpoint{Name: p.Name, MaxInFlight: p.Limits.MaxInFlight, Rate: p.Limits.Rate})
	}
	if h.Start == nil {
		h.Start = func(ctx context.Context, _ []Endpoint, receive func(*adapterpb.FromAdapter)) (Process, error) {
			return h.Launch(ctx, receive)
		}
	}
	return h
}
