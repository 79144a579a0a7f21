package api

import (
	"context"
	"net/http"
	"net/url"
)

// ReleasePreviewer is a [Backend] that shows what the release of a held location would affect.
type ReleasePreviewer interface {
	// PreviewRelease lists the location's source and changes nothing. The error is a Conflict if
	// the location is not held.
	PreviewRelease(ctx context.Context, location string) (*ReleasePreview, error)
}

func (s *Server) releaseRoutes(mux *router) {
	if previewer, ok := s.backend.(ReleasePreviewer); ok {
		mux.Handle("/v1/locations/{name}/release-preview", s.only(http.MethodGet, requestTimeout, func(r *http.Request) (any, error) {
			return previewer.PreviewRelease(r.Context(), r.PathValue("name"))
		}))
	}
}

// PreviewRelease implements ReleasePreviewer.
func (c *Client) PreviewRelease(ctx context.Context, location string) (*ReleasePreview, error) {
	return get[*ReleasePreview](ctx, c, "/v1/locations/"+url.PathEscape(location)+"/release-preview", nil)
}
