package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
)

// The roles at the API. Each may do what the one before may.
const (
	// RoleViewer reads.
	RoleViewer = "viewer"
	// RoleOperator also moves, stops, starts, resumes and discards, and reads what messages hold.
	RoleOperator = "operator"
	// RoleAdmin also deploys, removes nodes, and keeps secrets and tokens.
	RoleAdmin = "admin"
)

// Roles are all roles, the one with the least rights first.
var Roles = []string{RoleViewer, RoleOperator, RoleAdmin}

// rights are the routes by the least role that may use them, however its holder has shown who
// he is. What is missing here is for admins.
var rights = map[string][]string{
	RoleViewer: {
		"GET /v1/status", "GET /v1/version", "GET /v1/events", "GET /metrics", "GET /healthz", "GET /readyz",
		"GET /v1/nodes", "GET /v1/hosts", "GET /v1/hosts/{name}", "GET /v1/hosts/{name}/explain",
		"GET /v1/locations", "GET /v1/locations/{name}", "GET /v1/ports", "GET /v1/ports/{name}",
		"GET /v1/messages", "GET /v1/messages/{id}", "POST /v1/routes/test",
		"GET /v1/queues", "GET /v1/queues/{name}",
		"GET /v1/adapters", "GET /v1/adapters/{name}", "GET /v1/deployments", "GET /v1/deployments/{version}/differences",
		"GET /v1/cluster/settings", "GET /v1/secrets", "GET /v1/tokens", // neither has a value
		"GET /", // there is no such path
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

// Rights returns the least role for each route, such as "POST /v1/hosts/{name}/move".
func Rights() map[string]string {
	all := map[string]string{}
	for role, routes := range rights {
		for _, route := range routes {
			all[route] = role
		}
	}
	return all
}

// router notes the routes, so that each request is measured by the rights of its route.
type router struct {
	*http.ServeMux

	// pages are the routes of pages, which viewers may read.
	pages map[string]bool
	// patterns are all routes.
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

// roleFor is the least role that may make the request.
func (m *router) roleFor(r *http.Request) string {
	_, pattern := m.Handler(r)
	if m.pages[pattern] {
		return RoleViewer
	}
	method := r.Method
	if method != http.MethodPost {
		method = http.MethodGet // as HEAD; others are refused by the route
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

// Holder is somebody who has shown who he is: by a token, by a certificate, or by signing in.
type Holder struct {
	// Name is as it stands in events, such as "token night" or "anna@example.com".
	Name string
	Role string
	Scope
}

// Scope is what an operator answers for: the hosts, the hosts of the groups, and the locations.
// Empty: everything.
type Scope struct {
	Hosts     []string `json:"hosts"`
	Groups    []string `json:"groups,omitempty"`
	Locations []string `json:"locations,omitempty"`
}

// All reports whether there are no limits.
func (s Scope) All() bool { return len(s.Hosts)+len(s.Groups)+len(s.Locations) == 0 }

// String names the parts, such as "the hosts intake, mail".
func (s Scope) String() string {
	var parts []string
	for _, p := range []struct {
		what  string
		names []string
	}{{"hosts", s.Hosts}, {"groups", s.Groups}, {"locations", s.Locations}} {
		if len(p.names) > 0 {
			parts = append(parts, "the "+p.what+" "+strings.Join(p.names, ", "))
		}
	}
	return strings.Join(parts, " and ")
}

// Part is what an order is about. Group is that of the host; Location is empty if the order is
// about more than one.
type Part struct{ Host, Group, Location string }

func (s Scope) has(p Part) bool {
	return s.All() || slices.Contains(s.Hosts, p.Host) || slices.Contains(s.Groups, p.Group) || slices.Contains(s.Locations, p.Location)
}

type holderKey struct{}

// WithHolder returns a context for requests of the holder.
func WithHolder(ctx context.Context, h *Holder) context.Context {
	return context.WithValue(ctx, holderKey{}, h)
}

// HolderIn is who has made a request; nil if he has not shown it, and is known by the socket or the
// address alone.
func HolderIn(ctx context.Context) *Holder {
	h, _ := ctx.Value(holderKey{}).(*Holder)
	return h
}

// AnswersFor is nil if the sender of a request may give orders about the part.
func AnswersFor(ctx context.Context, p Part) error {
	h := HolderIn(ctx)
	if h == nil || h.has(p) {
		return nil
	}
	what := "the host " + p.Host
	if p.Location != "" {
		what = "the location " + p.Location
	}
	return refused("%s is for %s, and not for %s", h.Name, h.Scope, what)
}
