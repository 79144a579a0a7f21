package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
)

// rights lists the routes by the minimum role they require, regardless of how the caller
// authenticated. Unlisted routes require RoleAdmin.
var rights = map[string][]string{
	RoleViewer: {
		"GET /v1/status", "GET /v1/version", "GET /v1/events", "GET /metrics", "GET /healthz", "GET /readyz",
		"GET /v1/nodes", "GET /v1/hosts", "GET /v1/hosts/{name}", "GET /v1/hosts/{name}/explain",
		"GET /v1/locations", "GET /v1/locations/{name}", "GET /v1/ports", "GET /v1/ports/{name}",
		"GET /v1/messages", "GET /v1/messages/{id}", "POST /v1/routes/test",
		"GET /v1/traffic", "GET /v1/locations/{name}/traffic", "GET /v1/ports/{name}/traffic", "GET /v1/configuration",
		"GET /v1/queues", "GET /v1/queues/{name}",
		"GET /v1/adapters", "GET /v1/adapters/{name}", "GET /v1/deployments", "GET /v1/deployments/{version}/differences",
		"GET /v1/cluster/settings", "GET /v1/secrets", "GET /v1/tokens", // secret values are never returned
		"GET /", // the 404 handler
	},
	RoleOperator: {
		"POST /v1/hosts/{name}/move", "POST /v1/hosts/{name}/start", "POST /v1/hosts/{name}/stop", "POST /v1/hosts/{name}/reset", "POST /v1/hosts/{name}/resume",
		"POST /v1/hosts/{name}/drill",
		"POST /v1/nodes/{name}/drain", "POST /v1/nodes/{name}/pause", "POST /v1/nodes/{name}/resume",
		"POST /v1/locations/{name}/start", "POST /v1/locations/{name}/stop", "POST /v1/locations/{name}/poll",
		"GET /v1/locations/{name}/release-preview", "POST /v1/locations/{name}/release-as-new", "POST /v1/locations/{name}/release-as-delivered",
		"POST /v1/ports/{name}/start", "POST /v1/ports/{name}/stop", "POST /v1/ports/{name}/acknowledge",
		"POST /v1/messages/resume", "POST /v1/messages/discard", "GET /v1/messages/{id}/content",
		"GET /v1/queues/{name}/messages", "GET /v1/queues/{name}/messages/{sequence}", "POST /v1/queues/{name}/put", "POST /v1/queues/{name}/purge",
	},
	RoleAdmin: {
		"POST /v1/nodes/{name}/remove", "POST /v1/queues/{name}/delete",
		"POST /v1/deployments", "POST /v1/deployments/{version}/restore", "GET /v1/deployments/{version}", // a file may hold passwords
		"POST /v1/secrets/{name}", "POST /v1/secrets/{name}/remove", "POST /v1/secret-key/rotate", "POST /v1/secret-export", "POST /v1/backup",
		"POST /v1/tokens/{name}", "POST /v1/tokens/{name}/remove", "POST /v1/join-tokens", "POST /v1/credentials/rotate",
		"POST /v1/cluster/settings", "POST /v1/cluster/settings/values", "POST /v1/notify/test",
	},
}

// Rights returns the minimum role for each route, such as "POST /v1/hosts/{name}/move".
func Rights() map[string]string {
	all := map[string]string{}
	for role, routes := range rights {
		for _, route := range routes {
			all[route] = role
		}
	}
	return all
}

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

// roleFor returns the minimum role required for the request.
func (m *router) roleFor(r *http.Request) string {
	_, pattern := m.Handler(r)
	if m.pages[pattern] {
		return RoleViewer
	}
	method := r.Method
	if method != http.MethodPost {
		method = http.MethodGet // covers HEAD; the route rejects other methods
	}
	if _, path, hasMethod := strings.Cut(pattern, " "); hasMethod {
		pattern = path
	}
	for _, role := range Roles {
		if slices.Contains(rights[role], method+" "+pattern) {
			return role
		}
	}
	return RoleAdmin
}

// Principal is a caller authenticated by a token, a certificate or a sign-in.
type Principal struct {
	// Name is how the principal appears in events, such as "token night" or "anna@example.com".
	Name string
	Role string
	Scope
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
	if h == nil || inScope(h.Scope, p) {
		return nil
	}
	what := "the host " + p.Host
	if p.Location != "" {
		what = "the location " + p.Location
	}
	return refused("%s is limited to %s and has no access to %s", h.Name, h.Scope, what)
}
