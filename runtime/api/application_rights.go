package api

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// IsolatingBackend is a [Backend] that shows and changes only the applications in which the caller
// has rights. With any other backend, those rights are ignored. The handlers in Options.Pages and
// Options.Metrics must isolate applications too.
type IsolatingBackend interface{ IsolatesApplications() }

// roleOfRight gives the role that has a right in every application.
var roleOfRight = []string{appname.View: RoleViewer, appname.Operate: RoleOperator, appname.Deploy: RoleAdmin}

func (h *Principal) hasRole(role string) bool {
	return slices.Index(Roles, h.Role) >= slices.Index(Roles, role)
}

func (h *Principal) granted(application string, right appname.Right) bool {
	return slices.Contains(h.applicationsWith(right), application)
}

func (h *Principal) applicationsWith(right appname.Right) (names []string) {
	for _, text := range h.Applications {
		if name, has, err := appname.ParseRight(text); err == nil && has >= right {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// lacks does not name the application, which the caller may not be allowed to know.
func (h *Principal) lacks(right appname.Right) *Problem {
	return refused("%s has the rights %s, but this request needs the right to %s the application that it concerns; ask an admin",
		h.Name, strings.Join(h.Applications, ", "), right)
}

// ApplicationSet holds the applications in which a caller has a right.
type ApplicationSet struct {
	// All is true if the right comes from a cluster-wide role. Names is then empty.
	All   bool
	Names []string
}

// Has reports whether the set includes an application.
func (s ApplicationSet) Has(application string) bool {
	return s.All || slices.Contains(s.Names, application)
}

// Owns reports whether the set includes the application of a host, group, location or port.
func (s ApplicationSet) Owns(name string) bool { return s.All || name != "" && s.Has(appname.Of(name)) }

// ApplicationsWith returns the applications in which the caller of an admitted request has a right.
func ApplicationsWith(ctx context.Context, right appname.Right) ApplicationSet {
	h := PrincipalFrom(ctx)
	if h == nil || h.hasRole(roleOfRight[right]) {
		return ApplicationSet{All: true}
	}
	return ApplicationSet{Names: h.applicationsWith(right)}
}

// Require returns an error unless the caller has a right in an application.
func Require(ctx context.Context, right appname.Right, application string) error {
	if ApplicationsWith(ctx, right).Has(application) {
		return nil
	}
	return PrincipalFrom(ctx).lacks(right)
}

// authorizeByApplication decides on a request that the principal's role does not allow.
func (s *Server) authorizeByApplication(r *http.Request, h *Principal, role string) *Problem {
	route := s.router.routeFor(r)
	_, isolates := s.backend.(IsolatingBackend)
	hasApplicationRights := isolates && len(h.Applications) > 0
	needsClusterRole := route.Access == routes.Cluster || route.Access == routes.Unclassified
	if needsClusterRole || !hasApplicationRights {
		return refused("%s has the role %s, but this request needs the role %s", h.Name, h.Role, role)
	}
	right := appname.Right(slices.Index(roleOfRight, role))
	own := ApplicationSet{Names: h.applicationsWith(right)}
	allowed := false
	switch route.Access {
	case routes.ByObject:
		allowed = own.Owns(nameIn(r, route.Pattern))
	case routes.ByApplication:
		allowed = own.Has(nameIn(r, route.Pattern))
	case routes.Shared, routes.Filtered:
		allowed = len(own.Names) > 0
	}
	if !allowed {
		return h.lacks(right)
	}
	return nil
}

// nameIn returns the value of {name}, which the router has not set yet, or "".
func nameIn(r *http.Request, pattern string) string {
	segments, wildcards := strings.Split(r.URL.EscapedPath(), "/"), strings.Split(pattern, "/")
	at := slices.Index(wildcards, "{name}")
	if at < 0 || len(segments) != len(wildcards) {
		return ""
	}
	name, _ := url.PathUnescape(segments[at])
	return name
}
