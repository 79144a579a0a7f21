package api

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// TrafficReader is a [Backend] that records traffic over time.
type TrafficReader interface {
	// LocationTraffic and PortTraffic return an endpoint's traffic in one of TrafficPeriods.
	LocationTraffic(ctx context.Context, name, period string) (*Traffic, error)
	PortTraffic(ctx context.Context, name, period string) (*Traffic, error)
	TrafficSummary(ctx context.Context) (*TrafficSummary, error)
}

var trafficRoutes = []*route{getTrafficSummary, getOverview, getLocationTraffic, getPortTraffic}

var getTrafficSummary = newRoute(routes.Route{
	Pattern: "GET /v1/traffic", ID: "getTrafficSummary", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Get the current rates of all endpoints.",
	Reply:   TrafficSummary{},
}, read(func(r *http.Request, reader TrafficReader) (any, error) {
	return reader.TrafficSummary(r.Context())
}))

var getLocationTraffic = newRoute(routes.Route{
	Pattern: "GET /v1/locations/{name}/traffic", ID: "getLocationTraffic", Role: RoleViewer, Access: routes.ByObject,
	Summary: "Get a receive location's traffic over time.",
	Reply:   Traffic{},
	Params:  periodParams,
}, trafficSeries(TrafficReader.LocationTraffic))

var getPortTraffic = newRoute(routes.Route{
	Pattern: "GET /v1/ports/{name}/traffic", ID: "getPortTraffic", Role: RoleViewer, Access: routes.ByObject,
	Summary: "Get a send port's traffic over time.",
	Reply:   Traffic{},
	Params:  periodParams,
}, trafficSeries(TrafficReader.PortTraffic))

var periodParams = []routes.Param{{Name: "period", Type: "", Values: TrafficPeriods, Description: "The time span. The default is `hour`."}}

func trafficSeries(series func(reader TrafficReader, ctx context.Context, name, period string) (*Traffic, error)) handler {
	return read(func(r *http.Request, reader TrafficReader) (any, error) {
		period := cmp.Or(r.URL.Query().Get("period"), PeriodHour)
		if !slices.Contains(TrafficPeriods, period) {
			return nil, BadRequest("unknown period %q; use one of %s", period, strings.Join(TrafficPeriods, ", "))
		}
		return series(reader, r.Context(), r.PathValue("name"), period)
	})
}

var _ TrafficReader = (*Client)(nil)

// LocationTraffic implements TrafficReader.
func (c *Client) LocationTraffic(ctx context.Context, name, period string) (*Traffic, error) {
	return get[*Traffic](ctx, c, getLocationTraffic.path(name), url.Values{"period": {period}})
}

// PortTraffic implements TrafficReader.
func (c *Client) PortTraffic(ctx context.Context, name, period string) (*Traffic, error) {
	return get[*Traffic](ctx, c, getPortTraffic.path(name), url.Values{"period": {period}})
}

// TrafficSummary implements TrafficReader.
func (c *Client) TrafficSummary(ctx context.Context) (*TrafficSummary, error) {
	return get[*TrafficSummary](ctx, c, getTrafficSummary.path(), nil)
}
