package api

import (
	"context"
	"net/http"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

var portRoutes = slices.Concat([]*route{listPorts, getPort, stopPort, startPort}, batchRoutes, []*route{acknowledgePort})

var listPorts = newRoute(routes.Route{
	Pattern: "GET /v1/ports", ID: "listPorts", Role: RoleViewer, Access: routes.Filtered,
	Summary: "List the send ports.",
	Reply:   []PortStatus{},
}, read(func(r *http.Request, b Backend) (any, error) {
	st, err := b.Status(r.Context())
	if err != nil {
		return nil, err
	}
	return list(st.SendPorts, nil)
}))

var getPort = newRoute(routes.Route{
	Pattern: "GET /v1/ports/{name}", ID: "getPort", Role: RoleViewer, Access: routes.ByObject,
	Summary: "Get a send port.",
	Reply:   PortStatus{},
}, read(func(r *http.Request, x Exchange) (any, error) {
	return x.Port(r.Context(), r.PathValue("name"))
}))

var stopPort = newRoute(routes.Route{
	Pattern: "POST /v1/ports/{name}/stop", ID: "stopPort", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Stop sending.",
	Reply:   PortStatus{},
}, portCommand(PortStop))

var startPort = newRoute(routes.Route{
	Pattern: "POST /v1/ports/{name}/start", ID: "startPort", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Start a stopped port.",
	Reply:   PortStatus{},
}, portCommand(PortStart))

var acknowledgePort = newRoute(routes.Route{
	Pattern: "POST /v1/ports/{name}/acknowledge", ID: "acknowledgePort", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Clear the alerts about past events, such as possible duplicates and replaced files.",
	Reply:   PortStatus{},
}, portCommand(PortAcknowledge))

// portCommand serves one of PortCommands.
func portCommand(verb string) handler {
	return command(func(r *http.Request, x Exchange) (any, error) {
		return x.SetPort(r.Context(), r.PathValue("name"), verb)
	})
}

// Ports returns all send ports.
func (c *Client) Ports(ctx context.Context) ([]PortStatus, error) {
	return get[[]PortStatus](ctx, c, listPorts.path(), nil)
}

// Port implements Exchange.
func (c *Client) Port(ctx context.Context, name string) (*PortStatus, error) {
	return get[*PortStatus](ctx, c, getPort.path(name), nil)
}

// SetPort implements Exchange. It passes ctx's deadline to the node, capped at one hour.
func (c *Client) SetPort(ctx context.Context, name, command string) (*PortStatus, error) {
	return post[PortStatus](ctx, c, commandPath(listPorts, name, command), struct{}{})
}
