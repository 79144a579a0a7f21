package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// CauseLister is a [Backend] that groups suspended messages.
type CauseLister interface {
	// Causes groups the messages that a command with the filter would select.
	Causes(ctx context.Context, f MessageFilter) (*apitypes.CauseList, error)
}

var listCauses = newRoute(routes.Route{
	Pattern: "GET /v1/messages/causes", ID: "listCauses", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Group suspended messages by their cause.",
	Details: "The filter is that of a command: its limit is ignored, and it cannot select other states or history.",
	Reply:   apitypes.CauseList{},
	Query:   MessageFilter{},
}, read(func(r *http.Request, lister CauseLister) (any, error) {
	f, err := filterOf(r.URL.Query())
	if err != nil {
		return nil, err
	}
	suspended, err := commandFilter(f)
	if err != nil {
		return nil, err
	}
	return lister.Causes(r.Context(), *suspended)
}))

// Causes implements CauseLister.
func (c *Client) Causes(ctx context.Context, f MessageFilter) (*apitypes.CauseList, error) {
	return get[*apitypes.CauseList](ctx, c, listCauses.path(), queryOf(f))
}
