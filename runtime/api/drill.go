package api

import (
	"context"
	"net/http"
	"net/url"
)

// Driller is a [Backend] that can test a host's failover.
type Driller interface {
	// DrillHost has every possible successor connect to the host's endpoints, and records the result.
	// A drill that finds problems is not an error: see Drill.Passed.
	DrillHost(ctx context.Context, name string, r DrillRequest) (*Drill, error)
}

func (s *Server) drillRoutes(mux *router) {
	driller, ok := s.backend.(Driller)
	if !ok {
		return
	}
	mux.Handle("/v1/hosts/{name}/drill", s.change(func(r *http.Request) (any, error) {
		var request DrillRequest
		if r.ContentLength != 0 {
			if err := decode(r, maxSmallBody, &request); err != nil {
				return nil, err
			}
		}
		return driller.DrillHost(r.Context(), r.PathValue("name"), request)
	}))
}

var _ Driller = (*Client)(nil)

// DrillHost implements Driller.
func (c *Client) DrillHost(ctx context.Context, name string, r DrillRequest) (*Drill, error) {
	var drill Drill
	err := c.change(ctx, "/v1/hosts/"+url.PathEscape(name)+"/drill", r, &drill)
	return &drill, err
}
