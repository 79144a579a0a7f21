package signin

import (
	"errors"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestGroupsGiveRightsInApplications(t *testing.T) {
	r := rules{claim: "groups", roles: map[string]string{"staff": "viewer"}, applications: map[string]string{"dev": "billing:deploy hr:view", "empty": ""}}
	for role, groups := range map[string][]any{api.RoleLimited: {"dev"}, api.RoleViewer: {"dev", "staff"}} {
		h, err := r.principal(map[string]any{"groups": groups})
		if err != nil || h.Role != role {
			t.Fatalf("%v: got %+v, %v, want the role %s", groups, h, err, role)
		}
		ctx := api.WithPrincipal(t.Context(), h)
		if api.Require(ctx, appname.Deploy, "billing") != nil || api.Authorize(ctx, api.Target{Host: "hr.h"}) == nil ||
			api.ApplicationsWith(ctx, appname.View).Has(appname.Default) != (role == api.RoleViewer) {
			t.Errorf("%v: wrong rights %+v", groups, h)
		}
	}
	if _, err := r.principal(map[string]any{"groups": "empty"}); !errors.Is(err, errNoRole) {
		t.Errorf("a group without rights: %v", err)
	}
}
