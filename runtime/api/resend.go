package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// Resender is a [Backend] that can send the stored content of a finished message again.
type Resender interface {
	// ResendMessage starts a new message, and returns once the location's owner has stored it. It
	// returns a NotFound problem if no reachable node has the content.
	ResendMessage(ctx context.Context, id string, r ResendRequest) (*ResendReply, error)
}

var resendMessage = newRoute(routes.Route{
	Pattern: "POST /v1/messages/{id}/resend", ID: "resendMessage", Role: RoleOperator, Access: routes.Filtered,
	Summary: "Send the stored content of a settled message again, as a new message.",
	Details: "Every request sends another copy.",
	Body:    ResendRequest{}, Reply: ResendReply{},
}, change(func(r *http.Request, b Backend) (any, error) {
	resender, ok := b.(Resender)
	if !ok {
		return nil, NotFound("no such path %s", r.URL.Path)
	}
	var request ResendRequest
	if err := decode(r, maxSmallBody, &request); err != nil {
		return nil, err
	}
	id, err := resolveID(r.Context(), b, r.PathValue("id"), true)
	if err != nil {
		return nil, err
	}
	return resender.ResendMessage(r.Context(), id, request)
}))

// ResendMessage implements Resender. The ID may be a prefix.
func (c *Client) ResendMessage(ctx context.Context, id string, r ResendRequest) (*ResendReply, error) {
	var reply ResendReply
	err := c.call(ctx, http.MethodPost, resendMessage.path(id), r, &reply)
	return &reply, err
}
