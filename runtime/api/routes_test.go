package api

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

func TestEveryRouteIsClassifiedOnce(t *testing.T) {
	seen := map[string]bool{}
	for _, route := range allRoutes() {
		if seen[route.ID] {
			t.Errorf("two routes have the ID %s", route.ID)
		}
		seen[route.ID] = true
		if route.Access == routes.Unclassified {
			t.Errorf("%s has no Access: decide what users of one application may do with it", route.Pattern)
		}
		byName := route.Access == routes.ByObject || route.Access == routes.ByApplication
		if byName && !strings.Contains(route.Pattern, "{name}") {
			t.Errorf("%s has no {name} to check", route.Pattern)
		}
	}
}

type isolatingBackend struct{ Backend }

func (isolatingBackend) IsolatesApplications() {}

func TestIncompleteRouteFailsClosed(t *testing.T) {
	team := &Principal{Role: RoleLimited, Applications: []string{"billing:deploy"}}
	for name, tt := range map[string]struct {
		route   routes.Route
		caller  *Principal
		allowed bool
	}{
		"complete":  {routes.Route{Role: RoleViewer, Access: routes.Shared}, team, true},
		"no access": {routes.Route{Role: RoleViewer}, team, false},
		"no role":   {routes.Route{Access: routes.Shared}, &Principal{Role: RoleOperator}, false},
	} {
		tt.route.Pattern = "GET /v1/new"
		s := NewServer(isolatingBackend{}, Options{})
		s.router = newRouter(s, []*route{newRoute(tt.route, getVersion.handler)})
		_, refusal := s.authorize(httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/new", nil), tt.caller)
		if allowed := refusal == nil; allowed != tt.allowed {
			t.Errorf("%s: allowed is %v, want %v", name, allowed, tt.allowed)
		}
	}
}

func TestRoutePathEscapesValues(t *testing.T) {
	const want = "/v1/queues/a%2F%7Bb%7D%3F/messages/7"
	if got := getQueueMessage.path("a/{b}?", "7"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
