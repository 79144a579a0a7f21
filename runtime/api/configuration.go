package api

import (
	"context"
	"net/http"
)

// ConfigurationReader is a [Backend] that shows the current deployment without its secrets.
type ConfigurationReader interface {
	Configuration(ctx context.Context) (*Configuration, error)
}

func (s *Server) configurationRoutes(mux *router) {
	if reader, ok := s.backend.(ConfigurationReader); ok {
		mux.Handle("/v1/configuration", s.only(http.MethodGet, requestTimeout, func(r *http.Request) (any, error) {
			return reader.Configuration(r.Context())
		}))
	}
}

// Configuration implements ConfigurationReader.
func (c *Client) Configuration(ctx context.Context) (*Configuration, error) {
	return get[*Configuration](ctx, c, "/v1/configuration", nil)
}
