package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// ConfigurationReader is a [Backend] that shows the current deployment without its secrets.
type ConfigurationReader interface {
	Configuration(ctx context.Context) (*Configuration, error)
}

var getConfiguration = newRoute(routes.Route{
	Pattern: "GET /v1/configuration", ID: "getConfiguration", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Get the current deployment with its defaults, without secrets.",
	Reply:   Configuration{},
}, read(func(r *http.Request, reader ConfigurationReader) (any, error) {
	return reader.Configuration(r.Context())
}))

// Configuration implements ConfigurationReader.
func (c *Client) Configuration(ctx context.Context) (*Configuration, error) {
	return get[*Configuration](ctx, c, getConfiguration.path(), nil)
}
