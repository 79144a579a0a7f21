package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// maxEraseBody has room for the IDs of MaxMessages.
const maxEraseBody = 1 << 20

// Eraser is a [Backend] that can erase the content and properties of finished messages.
type Eraser interface {
	// PreviewErase changes nothing. It fails instead of returning only some of the matches.
	PreviewErase(ctx context.Context, r apitypes.EraseRequest) (*apitypes.ErasePreview, error)
	// EraseMessages returns once every node has confirmed the erasure, or failed to.
	EraseMessages(ctx context.Context, r apitypes.EraseRequest) (*apitypes.EraseReply, error)
}

var previewErase = newRoute(routes.Route{
	Pattern: "POST /v1/messages/erase-preview", ID: "previewErase", Role: RoleAdmin, Access: routes.Filtered,
	Summary: "List the matching messages that can be erased.",
	Body:    apitypes.EraseRequest{}, Reply: apitypes.ErasePreview{},
}, change(func(r *http.Request, b Eraser) (any, error) {
	request, err := decodeErase(r)
	if err != nil {
		return nil, err
	}
	return b.PreviewErase(r.Context(), request)
}))

var eraseMessages = newRoute(routes.Route{
	Pattern: "POST /v1/messages/erase", ID: "eraseMessages", Role: RoleAdmin, Access: routes.Filtered,
	Summary: "Erase the stored content and the properties of finished messages, on every node.",
	Details: "It erases the matches that are in `ids`. Repeat the request until `unconfirmed` is empty; that works even if nothing matches anymore.",
	Body:    apitypes.EraseRequest{}, Reply: apitypes.EraseReply{},
}, change(func(r *http.Request, b Eraser) (any, error) {
	request, err := decodeErase(r)
	if err != nil {
		return nil, err
	}
	return b.EraseMessages(r.Context(), request)
}))

func decodeErase(r *http.Request) (request apitypes.EraseRequest, err error) {
	if err := decode(r, maxEraseBody, &request); err != nil {
		return request, err
	}
	switch f := request.Filter; {
	case f.Limit != 0:
		return request, BadRequest("limit is not allowed when erasing; narrow the filter with since and until")
	case f == MessageFilter{History: f.History}:
		return request, BadRequest("the filter is empty, which would erase every message")
	}
	request.Filter.History = true
	return request, nil
}

// PreviewErase implements Eraser.
func (c *Client) PreviewErase(ctx context.Context, r apitypes.EraseRequest) (*apitypes.ErasePreview, error) {
	var preview apitypes.ErasePreview
	err := c.call(ctx, http.MethodPost, previewErase.path(), r, &preview)
	return &preview, err
}

// EraseMessages implements Eraser.
func (c *Client) EraseMessages(ctx context.Context, r apitypes.EraseRequest) (*apitypes.EraseReply, error) {
	var reply apitypes.EraseReply
	err := c.call(ctx, http.MethodPost, eraseMessages.path(), r, &reply)
	return &reply, err
}
