package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// maxReplaceBody allows for the content's base64 encoding.
const maxReplaceBody = apitypes.MaxReplacement/3*4 + maxSmallBody

// Replacer is a [Backend] that can replace a suspended message with corrected content.
type Replacer interface {
	// ReplaceMessage returns once the new message is stored and the original is closed.
	ReplaceMessage(ctx context.Context, id string, r apitypes.ReplaceRequest) (*apitypes.ReplaceReply, error)
	// CheckReplace returns why a message cannot be replaced, or "". It never contacts the source.
	CheckReplace(ctx context.Context, id string) (refusal string, err error)
}

// The caller chooses what a port sends, which otherwise takes a deployment. So it needs the same role.
var replaceMessage = newRoute(routes.Route{
	Pattern: "POST /v1/messages/{id}/replace", ID: "replaceMessage", Role: RoleAdmin, Access: routes.Filtered,
	Summary: "Replace a suspended message with corrected content, as a new message.",
	Details: "A message is replaced at most once, so the request is safe to repeat. With status 409, it has changed nothing.",
	Body:    apitypes.ReplaceRequest{}, Reply: apitypes.ReplaceReply{},
}, change(func(r *http.Request, b Backend) (any, error) {
	replacer, ok := b.(Replacer)
	if !ok {
		return nil, NotFound("no such path %s", r.URL.Path)
	}
	var request apitypes.ReplaceRequest
	if err := decode(r, maxReplaceBody, &request); err != nil {
		return nil, err
	}
	if len(request.Content) > apitypes.MaxReplacement {
		return nil, tooLarge(apitypes.MaxReplacement)
	}
	id, err := resolveID(r.Context(), b, r.PathValue("id"), true)
	if err != nil {
		return nil, err
	}
	return replacer.ReplaceMessage(r.Context(), id, request)
}))

// ReplaceMessage replaces a suspended message with corrected content. The ID may be a prefix.
func (c *Client) ReplaceMessage(ctx context.Context, id string, r apitypes.ReplaceRequest) (*apitypes.ReplaceReply, error) {
	var reply apitypes.ReplaceReply
	err := c.call(ctx, http.MethodPost, replaceMessage.path(id), r, &reply)
	return &reply, err
}
