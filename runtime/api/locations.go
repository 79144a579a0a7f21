package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

var locationRoutes = []*route{
	listLocations, getLocation, stopLocation, startLocation, pollLocation, setPosition, previewRelease,
	planRelease, releaseLocation, releaseAsNew, releaseAsDelivered,
}

var listLocations = newRoute(routes.Route{
	Pattern: "GET /v1/locations", ID: "listLocations", Role: RoleViewer, Access: routes.Filtered,
	Summary: "List the receive locations.",
	Reply:   []LocationStatus{},
}, read(func(r *http.Request, b Backend) (any, error) {
	st, err := b.Status(r.Context())
	if err != nil {
		return nil, err
	}
	return list(st.ReceiveLocations, nil)
}))

var getLocation = newRoute(routes.Route{
	Pattern: "GET /v1/locations/{name}", ID: "getLocation", Role: RoleViewer, Access: routes.ByObject,
	Summary: "Get a receive location.",
	Reply:   LocationStatus{},
}, read(func(r *http.Request, x Exchange) (any, error) {
	return x.Location(r.Context(), r.PathValue("name"))
}))

var stopLocation = newRoute(routes.Route{
	Pattern: "POST /v1/locations/{name}/stop", ID: "stopLocation", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Stop receiving.",
	Reply:   LocationStatus{},
}, locationCommand(LocationStop))

var startLocation = newRoute(routes.Route{
	Pattern: "POST /v1/locations/{name}/start", ID: "startLocation", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Start a stopped location.",
	Reply:   LocationStatus{},
}, locationCommand(LocationStart))

var pollLocation = newRoute(routes.Route{
	Pattern: "POST /v1/locations/{name}/poll", ID: "pollLocation", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Poll the source now.",
	Reply:   LocationStatus{},
}, locationCommand(LocationPoll))

// locationCommand serves one of LocationCommands.
func locationCommand(verb string) handler {
	return command(func(r *http.Request, x Exchange) (any, error) {
		return x.SetLocation(r.Context(), r.PathValue("name"), verb)
	})
}

// Locations returns all receive locations.
func (c *Client) Locations(ctx context.Context) ([]LocationStatus, error) {
	return get[[]LocationStatus](ctx, c, listLocations.path(), nil)
}

// Location implements Exchange.
func (c *Client) Location(ctx context.Context, name string) (*LocationStatus, error) {
	return get[*LocationStatus](ctx, c, getLocation.path(name), nil)
}

// SetLocation implements Exchange. It passes ctx's deadline to the node, capped at one hour.
func (c *Client) SetLocation(ctx context.Context, name, command string) (*LocationStatus, error) {
	return post[LocationStatus](ctx, c, commandPath(listLocations, name, command), struct{}{})
}
