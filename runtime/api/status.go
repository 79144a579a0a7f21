package api

import (
	"context"
	"net/http"
	"runtime"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

var statusRoutes = []*route{getOpenAPI, getVersion, getStatus, listAdapters, getAdapter}

var getVersion = newRoute(routes.Route{
	Pattern: "GET /v1/version", ID: "getVersion", Role: RoleViewer, Access: routes.Shared,
	Summary: "Get the node's version and platform.",
	Reply:   Version{},
}, func(s *Server) (http.Handler, bool) {
	return s.only(http.MethodGet, requestTimeout, s.version), true
})

var getStatus = newRoute(routes.Route{
	Pattern: "GET /v1/status", ID: "getStatus", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Get the alerts, nodes, hosts and endpoints.",
	Reply:   Status{},
}, read(func(r *http.Request, b Backend) (any, error) {
	st, err := b.Status(r.Context())
	if err != nil {
		return nil, err
	}
	return statusWithoutNulls(st), nil
}))

var listAdapters = newRoute(routes.Route{
	Pattern: "GET /v1/adapters", ID: "listAdapters", Role: RoleViewer, Access: routes.Shared,
	Summary: "List this node's adapters, one version of each.",
	Details: "A pinned version takes precedence over the installed one.",
	Reply:   []Adapter{},
}, read(func(r *http.Request, b Backend) (any, error) {
	return list(b.Adapters(r.Context()))
}))

var getAdapter = newRoute(routes.Route{
	Pattern: "GET /v1/adapters/{name}", ID: "getAdapter", Role: RoleViewer, Access: routes.Shared,
	Summary: "Get an adapter, with its property schemas.",
	Details: "For a particular binary, append `@` and the start of its checksum to the name.",
	Reply:   Adapter{},
}, read(func(r *http.Request, b Backend) (any, error) {
	return b.Adapter(r.Context(), r.PathValue("name"))
}))

func (s *Server) version(*http.Request) (any, error) {
	return Version{
		Version:  s.opts.Version,
		Commit:   s.opts.Commit,
		Go:       runtime.Version(),
		Platform: runtime.GOOS + "/" + runtime.GOARCH,
	}, nil
}

// statusWithoutNulls returns a copy with no nil lists, so that scripts can iterate without null checks.
func statusWithoutNulls(s *Status) *Status {
	c := *s
	c.Nodes = append([]NodeStatus{}, s.Nodes...)
	for i := range c.Nodes {
		c.Nodes[i].Adapters = orEmpty(c.Nodes[i].Adapters)
		c.Nodes[i].Owns = orEmpty(c.Nodes[i].Owns)
	}
	c.Cluster.Voters = orEmpty(c.Cluster.Voters)
	c.Hosts = orEmpty(c.Hosts)
	c.ReceiveLocations = orEmpty(c.ReceiveLocations)
	c.SendPorts = orEmpty(c.SendPorts)
	c.FormerSources = orEmpty(c.FormerSources)
	return &c
}

// Version returns the node's build version.
func (c *Client) Version(ctx context.Context) (*Version, error) {
	return get[*Version](ctx, c, getVersion.path(), nil)
}

// Status implements Backend.
func (c *Client) Status(ctx context.Context) (*Status, error) {
	return get[*Status](ctx, c, getStatus.path(), nil)
}

// Adapters implements Backend.
func (c *Client) Adapters(ctx context.Context) ([]Adapter, error) {
	return get[[]Adapter](ctx, c, listAdapters.path(), nil)
}

// Adapter implements Backend.
func (c *Client) Adapter(ctx context.Context, name string) (*Adapter, error) {
	return get[*Adapter](ctx, c, getAdapter.path(name), nil)
}
