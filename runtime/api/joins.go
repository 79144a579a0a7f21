package api

import (
	"context"
	"net/http"
	"time"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// Admitter is a [Backend] that admits nodes to its cluster by token.
type Admitter interface {
	// MakeJoinToken creates a token that admits one node and expires after validFor.
	MakeJoinToken(ctx context.Context, validFor time.Duration) (*JoinToken, error)
	// RotateCredentials replaces the CA, all node certificates and the gossip key.
	RotateCredentials(ctx context.Context) error
}

var joinRoutes = []*route{createJoinToken, rotateCredentials}

var createJoinToken = newRoute(routes.Route{
	Pattern: "POST /v1/join-tokens", ID: "createJoinToken", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Create a single-use join token.",
	Body:    JoinTokenRequest{}, Reply: JoinToken{},
}, change(withBody(maxSmallBody, func(r *http.Request, admitter Admitter, q JoinTokenRequest) (any, error) {
	validFor := time.Duration(q.ValidForMS) * time.Millisecond
	if q.ValidForMS <= 0 || q.ValidForMS > MaxJoinToken.Milliseconds() {
		return nil, BadRequest("valid_for_ms is %d, but must be between 1 and %d (one week)", q.ValidForMS, MaxJoinToken.Milliseconds())
	}
	return admitter.MakeJoinToken(r.Context(), validFor)
})))

var rotateCredentials = newRoute(routes.Route{
	Pattern: "POST /v1/credentials/rotate", ID: "rotateCredentials", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Replace the CA, the node certificates and the gossip key.",
}, command(func(r *http.Request, admitter Admitter) (any, error) {
	return struct{}{}, admitter.RotateCredentials(r.Context())
}))

var _ Admitter = (*Client)(nil)

// MakeJoinToken implements Admitter.
func (c *Client) MakeJoinToken(ctx context.Context, validFor time.Duration) (*JoinToken, error) {
	return post[JoinToken](ctx, c, createJoinToken.path(), JoinTokenRequest{ValidForMS: validFor.Milliseconds()})
}

// RotateCredentials implements Admitter.
func (c *Client) RotateCredentials(ctx context.Context) error {
	return c.command(ctx, rotateCredentials.path())
}
