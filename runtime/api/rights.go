package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
)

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
