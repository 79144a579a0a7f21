package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

var hostRoutes = []*route{
	listHosts, getHost, explainHost, moveHost, resumeHost, stopHost, startHost, resetHost, drillHost,
}

var listHosts = newRoute(routes.Route{
	Pattern: "GET /v1/hosts", ID: "listHosts", Role: RoleViewer, Access: routes.Filtered,
	Summary: "List the hosts.",
	Reply:   []HostStatus{},
}, read(func(r *http.Request, b Backend) (any, error) {
	st, err := b.Status(r.Context())
	if err != nil {
		return nil, err
	}
	return list(st.Hosts, nil)
}))

var getHost = newRoute(routes.Route{
	Pattern: "GET /v1/hosts/{name}", ID: "getHost", Role: RoleViewer, Access: routes.ByObject,
	Summary: "Get a host, with its adapter processes.",
	Reply:   HostStatus{},
}, read(func(r *http.Request, b Backend) (any, error) {
	return b.Host(r.Context(), r.PathValue("name"))
}))

var explainHost = newRoute(routes.Route{
	Pattern: "GET /v1/hosts/{name}/explain", ID: "explainHost", Role: RoleViewer, Access: routes.ByObject,
	Summary: "Explain why each node can or cannot own the host.",
	Reply:   []string{},
}, read(func(r *http.Request, b Backend) (any, error) {
	return list(b.Explain(r.Context(), r.PathValue("name")))
}))

var moveHost = newRoute(routes.Route{
	Pattern: "POST /v1/hosts/{name}/move", ID: "moveHost", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Move the host's group.",
	Details: "Naming a node pins the group there.",
	Body:    MoveRequest{}, Reply: MoveReply{},
}, change(withBody(maxSmallBody, func(r *http.Request, b Backend, m MoveRequest) (any, error) {
	return b.MoveHost(r.Context(), r.PathValue("name"), m.To)
})))

var resumeHost = newRoute(routes.Route{
	Pattern: "POST /v1/hosts/{name}/resume", ID: "resumeHost", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Unpin the host's group.",
	Reply:   HostStatus{},
}, hostCommand(HostResume))

var stopHost = newRoute(routes.Route{
	Pattern: "POST /v1/hosts/{name}/stop", ID: "stopHost", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Stop the host.",
	Reply:   HostStatus{},
}, hostCommand(HostStop))

var startHost = newRoute(routes.Route{
	Pattern: "POST /v1/hosts/{name}/start", ID: "startHost", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Start a stopped host.",
	Reply:   HostStatus{},
}, hostCommand(HostStart))

var resetHost = newRoute(routes.Route{
	Pattern: "POST /v1/hosts/{name}/reset", ID: "resetHost", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Clear the failure count and retry immediately.",
	Reply:   HostStatus{},
}, hostCommand(HostReset))

// hostCommand serves one of HostCommands.
func hostCommand(verb string) handler {
	return command(func(r *http.Request, b Backend) (any, error) {
		return b.SetHost(r.Context(), r.PathValue("name"), verb)
	})
}

// Hosts returns all hosts.
func (c *Client) Hosts(ctx context.Context) ([]HostStatus, error) {
	return get[[]HostStatus](ctx, c, listHosts.path(), nil)
}

// Host implements Backend.
func (c *Client) Host(ctx context.Context, name string) (*HostStatus, error) {
	return get[*HostStatus](ctx, c, getHost.path(name), nil)
}

// MoveHost implements Backend.
func (c *Client) MoveHost(ctx context.Context, name, to string) (*MoveReply, error) {
	return post[MoveReply](ctx, c, moveHost.path(name), MoveRequest{To: to})
}

// Explain implements Operator.
func (c *Client) Explain(ctx context.Context, host string) ([]string, error) {
	return get[[]string](ctx, c, explainHost.path(host), nil)
}

// SetHost implements Operator. It passes ctx's deadline to the node, capped at one hour.
func (c *Client) SetHost(ctx context.Context, name, command string) (*HostStatus, error) {
	return post[HostStatus](ctx, c, commandPath(listHosts, name, command), struct{}{})
}
