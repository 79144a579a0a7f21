package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

var listCauses = newRoute(routes.Route{
	Pattern: "GET /v1/messages/causes", ID: "listCauses", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Group suspended messages by their cause.",
	Details: "The filter is that of a command: its limit is ignored, and it cannot select other states or history.",
	Reply:   apitypes.CauseList{},
	Query:   MessageFilter{},
}, read(func(r *http.Request, x Exchange) (any, error) {
	f, err := filterOf(r.URL.Query())
	if err != nil {
		return nil, err
	}
	return Causes(r.Context(), x.Messages, f)
}))

// Causes groups the messages that a command with the filter would select.
func Causes(ctx context.Context, search func(context.Context, MessageFilter) (*MessageList, error), f MessageFilter) (*apitypes.CauseList, error) {
	suspended, err := commandFilter(f)
	if err != nil {
		return nil, err
	}
	suspended.Limit = MaxMessages
	list, err := search(ctx, *suspended)
	if err != nil {
		return nil, err
	}
	return apitypes.CausesOf(list), nil
}

// Causes groups the matching suspended messages by their cause.
func (c *Client) Causes(ctx context.Context, f MessageFilter) (*apitypes.CauseList, error) {
	return get[*apitypes.CauseList](ctx, c, listCauses.path(), queryOf(f))
}
