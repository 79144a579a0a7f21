package api

import (
	"context"
	"net/http"
	"time"
)

// Admitter is a [Backend] that admits nodes to its cluster by token.
type Admitter interface {
	// MakeJoinToken creates a token that admits one node and expires after validFor.
	MakeJoinToken(ctx context.Context, validFor time.Duration) (*JoinToken, error)
	// RotateCredentials replaces the CA, all node certificates and the gossip key.
	RotateCredentials(ctx context.Context) error
}

func (s *Server) joinRoutes(mux *router) {
	admitter, ok := s.backend.(Admitter)
	if !ok {
		return
	}
	mux.Handle("/v1/join-tokens", s.change(func(r *http.Request) (any, error) {
		var q JoinTokenRequest
		if err := decode(r, maxSmallBody, &q); err != nil {
			return nil, err
		}
		validFor := time.Duration(q.ValidForMS) * time.Millisecond
		if q.ValidForMS <= 0 || q.ValidForMS > MaxJoinToken.Milliseconds() {
			return nil, BadRequest("valid_for_ms is %d, but must be between 1 and %d (one week)", q.ValidForMS, MaxJoinToken.Milliseconds())
		}
		return admitter.MakeJoinToken(r.Context(), validFor)
	}))
	mux.Handle("/v1/credentials/rotate", s.command(func(r *http.Request) (any, error) {
		return struct{}{}, admitter.RotateCredentials(r.Context())
	}))
}

var _ Admitter = (*Client)(nil)

// MakeJoinToken implements Admitter.
func (c *Client) MakeJoinToken(ctx context.Context, validFor time.Duration) (*JoinToken, error) {
	var created JoinToken
	err := c.change(ctx, "/v1/join-tokens", JoinTokenRequest{ValidForMS: validFor.Milliseconds()}, &created)
	return &created, err
}

// RotateCredentials implements Admitter.
func (c *Client) RotateCredentials(ctx context.Context) error {
	return c.command(ctx, "/v1/credentials/rotate", &struct{}{})
}
