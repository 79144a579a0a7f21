package api

import (
	"cmp"
	"maps"
	"net/http"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// notFoundRoute is the handler of unknown paths.
const notFoundRoute = "GET /"

// pageAccess applies to the web console and to notFoundRoute.
var pageAccess = routes.Route{Role: RoleViewer, Access: routes.Filtered}

// router finds the handler of a request, and the declaration that says who may send it.
type router struct {
	mux *http.ServeMux
	// declared has every route by its Pattern, even if the backend does not support it.
	declared map[string]routes.Route
	// served has the supported routes, and pages the web console's. Their keys are patterns of mux.
	served map[string]routes.Route
	pages  map[string]http.HandlerFunc
}

func newRouter(s *Server, all []*route) *router {
	m := &router{
		mux:      http.NewServeMux(),
		declared: map[string]routes.Route{notFoundRoute: pageAccess},
		served:   map[string]routes.Route{},
		pages:    maps.Clone(s.opts.Pages),
	}
	for _, route := range all {
		m.declared[route.Pattern] = route.Route
		h, supported := route.handler(s)
		if !supported {
			continue
		}
		pattern := route.path()
		if route.MatchMethod {
			pattern = route.Pattern
		}
		m.served[pattern] = route.Route
		m.mux.Handle(pattern, h)
	}
	delete(m.pages, routes.ErrorPage) // it has no address of its own
	for pattern, page := range m.pages {
		method, _, _ := strings.Cut(pattern, " ")
		m.mux.Handle(pattern, s.timed(method, requestTimeout, page))
	}
	m.mux.HandleFunc("/", s.notFound)
	return m
}

func (s *Server) notFound(w http.ResponseWriter, r *http.Request) {
	if page := s.opts.Pages[NotFoundPage]; page != nil && wantsPage(r) {
		s.timed(http.MethodGet, requestTimeout, page).ServeHTTP(w, r)
		return
	}
	s.fail(w, r, NotFound("no such path %s", r.URL.Path))
}

// routeFor returns the declaration that applies to the request, or the zero value if there is none.
func (m *router) routeFor(r *http.Request) routes.Route {
	_, pattern := m.mux.Handler(r)
	if m.pages[pattern] != nil {
		return pageAccess
	}
	method := r.Method
	if method != http.MethodPost {
		method = http.MethodGet // covers HEAD; the route rejects other methods
	}
	if _, path, hasMethod := strings.Cut(pattern, " "); hasMethod {
		pattern = path
	}
	return m.declared[method+" "+pattern]
}

// roleFor returns the minimum role required for the request, which is RoleAdmin if none is declared.
func (m *router) roleFor(r *http.Request) string { return cmp.Or(m.routeFor(r).Role, RoleAdmin) }

// needsSessionKey reports whether a web console session must send its key with the request.
func (m *router) needsSessionKey(r *http.Request) bool {
	_, pattern := m.mux.Handler(r)
	return m.roleFor(r) == RoleAdmin && !m.served[pattern].NoSessionKey
}
