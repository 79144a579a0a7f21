package api

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// TrafficReader is a [Backend] that records traffic over time.
type TrafficReader interface {
	// LocationTraffic and PortTraffic return an endpoint's traffic in one of TrafficPeriods.
	LocationTraffic(ctx context.Context, name, period string) (*Traffic, error)
	PortTraffic(ctx context.Context, name, period string) (*Traffic, error)
	TrafficSummary(ctx context.Context) (*TrafficSummary, error)
}

func (s *Server) trafficRoutes(mux *router) {
	reader, ok := s.backend.(TrafficReader)
	if !ok {
		return
	}
	series := func(read func(ctx context.Context, name, period string) (*Traffic, error)) http.Handler {
		return s.only(http.MethodGet, requestTimeout, func(r *http.Request) (any, error) {
			period := cmp.Or(r.URL.Query().Get("period"), PeriodHour)
			if !slices.Contains(TrafficPeriods, period) {
				return nil, BadRequest("unknown period %q; use one of %s", period, strings.Join(TrafficPeriods, ", "))
			}
			return read(r.Context(), r.PathValue("name"), period)
		})
	}
	mux.Handle("/v1/locations/{name}/traffic", series(reader.LocationTraffic))
	mux.Handle("/v1/ports/{name}/traffic", series(reader.PortTraffic))
	mux.Handle("/v1/traffic", s.only(http.MethodGet, requestTimeout, func(r *http.Request) (any, error) {
		return reader.TrafficSummary(r.Context())
	}))
}

var _ TrafficReader = (*Client)(nil)

// LocationTraffic implements TrafficReader.
func (c *Client) LocationTraffic(ctx context.Context, name, period string) (*Traffic, error) {
	return get[*Traffic](ctx, c, "/v1/locations/"+url.PathEscape(name)+"/traffic", url.Values{"period": {period}})
}

// PortTraffic implements TrafficReader.
func (c *Client) PortTraffic(ctx context.Context, name, period string) (*Traffic, error) {
	return get[*Traffic](ctx, c, "/v1/ports/"+url.PathEscape(name)+"/traffic", url.Values{"period": {period}})
}

// TrafficSummary implements TrafficReader.
func (c *Client) TrafficSummary(ctx context.Context) (*TrafficSummary, error) {
	return get[*TrafficSummary](ctx, c, "/v1/traffic", nil)
}
