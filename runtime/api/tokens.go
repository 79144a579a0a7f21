package api

import (
	"context"
	"crypto/x509"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// TokenStore is a [Backend] that manages API tokens and client certificates.
type TokenStore interface {
	// Tokens returns all tokens, sorted by name.
	Tokens(ctx context.Context) ([]Token, error)
	// MakeToken creates a token. Its secret is returned once and is not stored.
	MakeToken(ctx context.Context, name string, r TokenRequest) (*NewToken, error)
	RemoveToken(ctx context.Context, name string) error
	// TokenOf returns the token with the given secret, or nil if it is unknown or expired.
	TokenOf(secret string) *Token
	// CertificateOf returns the token for a client certificate, or nil if it is unknown or
	// expired. The TLS handshake has already proved that the client has the private key.
	CertificateOf(cert *x509.Certificate) *Token
}

// principalOf returns the token's principal. kind is a name prefix that distinguishes tokens from
// certificates.
func principalOf(t *Token, kind string) *Principal {
	return &Principal{Name: kind + t.Name, Role: t.Role, Scope: t.Scope, Applications: t.Applications}
}

func validateToken(q TokenRequest, name string) error {
	scope := Scope{Hosts: q.Hosts, Groups: q.Groups, Locations: q.Locations}
	switch {
	case !secrets.ValidName(name):
		return BadRequest("invalid token name %q; %s", name, secrets.NameRemedy)
	case (q.Role == RoleApplication) != (len(q.Queues) > 0):
		return BadRequest("queues are required for the role application, and not allowed for other roles")
	case (q.Role == RoleLimited) != (len(q.Applications) > 0):
		return BadRequest("applications are required for the role limited, and not allowed for other roles")
	case q.Role == RoleLimited && !scope.All():
		return BadRequest("a token is limited either to applications or to hosts, groups and locations; choose one")
	case q.Role == RoleApplication && q.CertificateRequest != "":
		return BadRequest("applications log in with a token, not with a certificate")
	case !slices.Contains(Roles, q.Role) && q.Role != RoleApplication && q.Role != RoleLimited:
		return BadRequest("unknown role %q; use viewer, operator, admin, limited or application", q.Role)
	case q.Role != RoleOperator && !scope.All():
		return BadRequest("only an operator can be limited to %s; the role %s always applies to the whole cluster", scope, q.Role)
	case slices.Contains(slices.Concat(q.Hosts, q.Groups, q.Locations), ""):
		return BadRequest("hosts, groups and locations must not contain an empty name")
	case q.ValidForMS < 0:
		return BadRequest("valid_for_ms is %d, but must not be negative", q.ValidForMS)
	case q.ValidForMS > math.MaxInt64/int64(time.Millisecond):
		return BadRequest("valid_for_ms is %d, which is too large; use 0 for a token that does not expire", q.ValidForMS)
	case q.CertificateRequest != "" && (q.ValidForMS == 0 || q.ValidForMS > MaxCertificate.Milliseconds()):
		return BadRequest("valid_for_ms is %d, but for a certificate it must be between 1 and %d (one year)", q.ValidForMS, MaxCertificate.Milliseconds())
	}
	for _, right := range q.Applications {
		if _, _, err := appname.ParseRight(right); err != nil {
			return BadRequest("%v", err)
		}
	}
	return nil
}

var tokenRoutes = []*route{listTokens, createToken, revokeToken}

var listTokens = newRoute(routes.Route{
	Pattern: "GET /v1/tokens", ID: "listTokens", Role: RoleViewer, Access: routes.Cluster,
	Summary: "List the tokens and client certificates, without their secrets.",
	Reply:   []Token{},
}, read(func(r *http.Request, store TokenStore) (any, error) {
	return list(store.Tokens(r.Context()))
}))

var createToken = newRoute(routes.Route{
	Pattern: "POST /v1/tokens/{name}", ID: "createToken", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Create a token or client certificate.",
	Details: "The secret is returned only once.",
	Body:    TokenRequest{}, Reply: NewToken{},
}, change(withBody(maxSmallBody, func(r *http.Request, store TokenStore, q TokenRequest) (any, error) {
	name := r.PathValue("name")
	if err := validateToken(q, name); err != nil {
		return nil, err
	}
	return store.MakeToken(r.Context(), name, q)
})))

var revokeToken = newRoute(routes.Route{
	Pattern: "POST /v1/tokens/{name}/remove", ID: "revokeToken", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Revoke a token or client certificate.",
}, command(func(r *http.Request, store TokenStore) (any, error) {
	return struct{}{}, store.RemoveToken(r.Context(), r.PathValue("name"))
}))

// Tokens returns all tokens.
func (c *Client) Tokens(ctx context.Context) ([]Token, error) {
	return get[[]Token](ctx, c, listTokens.path(), nil)
}

// MakeToken creates a token.
func (c *Client) MakeToken(ctx context.Context, name string, r TokenRequest) (*NewToken, error) {
	return post[NewToken](ctx, c, createToken.path(name), r)
}

// RemoveToken revokes a token.
func (c *Client) RemoveToken(ctx context.Context, name string) error {
	return c.command(ctx, revokeToken.path(name))
}
