package api

import (
	_ "embed"
	"io"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// openAPI is generated ahead of time, because its descriptions come from Go comments.
//
//go:embed openapi.yaml
var openAPI string

var getOpenAPI = newRoute(routes.Route{
	Pattern: "GET /openapi.yaml", ID: "getOpenAPI", Role: RoleViewer, Access: routes.Shared,
	Summary: "Get the OpenAPI document.",
	Media:   []string{"application/yaml"},
}, func(s *Server) (http.Handler, bool) {
	return s.timed(http.MethodGet, requestTimeout, serveOpenAPI), true
})

func serveOpenAPI(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/yaml")
	_, _ = io.WriteString(w, openAPI)
}
