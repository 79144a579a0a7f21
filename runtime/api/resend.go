package api

import (
	"context"
	"net/http"
	"net/url"
)

// Resender is a [Backend] that can send the stored content of a finished message again.
type Resender interface {
	// ResendMessage starts a new message, and returns once the location's owner has stored it. It
	// returns a NotFound problem if no reachable node has the content.
	ResendMessage(ctx context.Context, id string, r ResendRequest) (*ResendReply, error)
}

func (s *Server) resendMessage(r *http.Request) (any, error) {
	resender, ok := s.backend.(Resender)
	if !ok {
		return nil, NotFound("no such path %s", r.URL.Path)
	}
	var request ResendRequest
	if err := decode(r, maxSmallBody, &request); err != nil {
		return nil, err
	}
	id, err := resolveID(r.Context(), s.backend, r.PathValue("id"), true)
	if err != nil {
		return nil, err
	}
	return resender.ResendMessage(r.Context(), id, request)
}

// ResendMessage implements Resender. The ID may be a prefix.
func (c *Client) ResendMessage(ctx context.Context, id string, r ResendRequest) (*ResendReply, error) {
	var reply ResendReply
	err := c.call(ctx, http.MethodPost, "/v1/messages/"+url.PathEscape(id)+"/resend", r, &reply)
	return &reply, err
}
