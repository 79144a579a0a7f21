package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api/internal/routes"
)

// notFoundRoute is the handler of unknown paths.
const notFoundRoute = "GET /"

// Rights returns the minimum role for each route, such as "POST /v1/hosts/{name}/move".
func Rights() map[string]string {
	all := map[string]string{notFoundRoute: RoleViewer}
	for route := range routes.All() {
		all[route.Pattern] = route.Role
	}
	return all
}

// rights caches Rights. A role applies regardless of how the caller authenticated.
var rights = sync.OnceValue(Rights)

// router records its routes, so that each request can be checked against the role its route
// requires.
type router struct {
	*http.ServeMux

	// pages is the set of web console routes, which viewers may use.
	pages map[string]bool
	// patterns lists all routes.
	patterns []string
}

// Handle implements [http.ServeMux].
func (m *router) Handle(pattern string, h http.Handler) {
	m.patterns = append(m.patterns, pattern)
	m.ServeMux.Handle(pattern, h)
}

// HandleFunc implements [http.ServeMux].
func (m *router) HandleFunc(pattern string, h func(http.ResponseWriter, *http.Request)) {
	m.Handle(pattern, http.HandlerFunc(h))
}

// roleFor returns the minimum role required for the request. Unlisted routes require RoleAdmin.
func (m *router) roleFor(r *http.Request) string {
	_, pattern := m.Handler(r)
	if m.pages[pattern] {
		return RoleViewer
	}
	return cmp.Or(rights()[tablePattern(r, pattern)], RoleAdmin)
}

// tablePattern converts the pattern that matched a request to its form in the route table.
func tablePattern(r *http.Request, pattern string) string {
	method := r.Method
	if method != http.MethodPost {
		method = http.MethodGet // covers HEAD; the route rejects other methods
	}
	if _, path, hasMethod := strings.Cut(pattern, " "); hasMethod {
		pattern = path
	}
	return method + " " + pattern
}

// Principal is a caller authenticated by a token, a certificate or a sign-in.
type Principal struct {
	// Name is how the principal appears in events, such as "token night" or "anna@example.com".
	Name string
	Role string
	Scope
	// Applications lists rights in addition to the role, such as "billing:deploy".
	Applications []string
}

// Target is the object of a command. Group is the host's group. Location is empty unless the
// command applies to a single location.
type Target struct{ Host, Group, Location string }

func inScope(s Scope, p Target) bool {
	return s.All() || slices.Contains(s.Hosts, p.Host) || slices.Contains(s.Groups, p.Group) || slices.Contains(s.Locations, p.Location)
}

type principalKey struct{}

// WithPrincipal returns a context that carries the authenticated caller.
func WithPrincipal(ctx context.Context, h *Principal) context.Context {
	return context.WithValue(ctx, principalKey{}, h)
}

// PrincipalFrom returns the authenticated caller, or nil if the caller sent no credentials and
// is known only by its socket or address.
func PrincipalFrom(ctx context.Context) *Principal {
	h, _ := ctx.Value(principalKey{}).(*Principal)
	return h
}

// Authorize returns an error if the target is outside the caller's scope.
func Authorize(ctx context.Context, p Target) error {
	h := PrincipalFrom(ctx)
	switch {
	case h == nil || h.granted(appname.Of(cmp.Or(p.Location, p.Host)), appname.Operate):
		return nil
	case (h.Role == RoleLimited || len(h.Applications) > 0) && !h.hasRole(RoleOperator):
		return h.lacks(appname.Operate)
	case inScope(h.Scope, p):
		return nil
	}
	what := "the host " + p.Host
	if p.Location != "" {
		what = "the location " + p.Location
	}
	return refused("%s is limited to %s and has no access to %s", h.Name, h.Scope, what)
}
