package api

import (
	"context"
	"crypto/x509"
	"math"
	"net/http"
	"net/url"
	"slices"
	"time"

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

// Token grants access to the API through a secret or a client certificate.
type Token struct {
	Name string `json:"name"`
	Role string `json:"role"`
	// Scope limits what an operator can manage.
	Scope

	// Queues lists the queues that an application may use: QUEUE, QUEUE:put or QUEUE:get.
	Queues []string `json:"queues,omitempty"`

	Made time.Time `json:"made"`
	// Expires is nil if the token does not expire.
	Expires *time.Time `json:"expires,omitempty"`
	// Certificate is true if the client authenticates with a certificate instead of a secret.
	Certificate bool `json:"certificate,omitempty"`
}

// principal returns the token's principal. kind is a name prefix that distinguishes tokens from
// certificates.
func (t *Token) principal(kind string) *Principal {
	return &Principal{Name: kind + t.Name, Role: t.Role, Scope: t.Scope}
}

// TokenRequest is the body of POST /v1/tokens/{name}.
type TokenRequest struct {
	Role      string   `json:"role"`
	Hosts     []string `json:"hosts,omitempty"`
	Groups    []string `json:"groups,omitempty"`
	Locations []string `json:"locations,omitempty"`
	// Queues is required with RoleApplication, and not allowed with other roles; see Token.
	Queues []string `json:"queues,omitempty"`
	// ValidForMS is the token's lifetime in milliseconds; 0 means that it does not expire. A
	// certificate requires a lifetime of at most MaxCertificate.
	ValidForMS int64 `json:"valid_for_ms,omitempty"`
	// CertificateRequest requests a certificate instead of a secret. It is a PEM-encoded PKCS
	// #10 request, of which only the public key is used.
	CertificateRequest string `json:"certificate_request,omitempty"`
}

// MaxCertificate is the maximum lifetime of a client certificate.
const MaxCertificate = 366 * 24 * time.Hour

// NewToken is a token with its secret or certificate.
type NewToken struct {
	Token

	// Secret goes into the header "Authorization: Bearer SECRET". Empty for a certificate.
	Secret string `json:"secret"`
	// PEM holds the client certificate, followed by the CA certificates for verifying the nodes.
	PEM string `json:"pem,omitempty"`
}

func (q *TokenRequest) validate(name string) error {
	scope := Scope{q.Hosts, q.Groups, q.Locations}
	switch {
	case !secrets.ValidName(name):
		return BadRequest("invalid token name %q; %s", name, secrets.NameRemedy)
	case (q.Role == RoleApplication) != (len(q.Queues) > 0):
		return BadRequest("queues are required for the role application, and not allowed for other roles")
	case q.Role == RoleApplication && q.CertificateRequest != "":
		return BadRequest("applications log in with a token, not with a certificate")
	case !slices.Contains(Roles, q.Role) && q.Role != RoleApplication:
		return BadRequest("unknown role %q; use viewer, operator, admin or application", q.Role)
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
	return nil
}

func (s *Server) tokenRoutes(mux *router) {
	store, ok := s.backend.(TokenStore)
	if !ok {
		return
	}
	mux.Handle("/v1/tokens", s.only(http.MethodGet, requestTimeout, func(r *http.Request) (any, error) {
		return list(store.Tokens(r.Context()))
	}))
	mux.Handle("/v1/tokens/{name}", s.change(func(r *http.Request) (any, error) {
		var q TokenRequest
		if err := decode(r, maxSmallBody, &q); err != nil {
			return nil, err
		}
		name := r.PathValue("name")
		if err := q.validate(name); err != nil {
			return nil, err
		}
		return store.MakeToken(r.Context(), name, q)
	}))
	mux.Handle("/v1/tokens/{name}/remove", s.command(func(r *http.Request) (any, error) {
		return struct{}{}, store.RemoveToken(r.Context(), r.PathValue("name"))
	}))
}

// Tokens returns all tokens.
func (c *Client) Tokens(ctx context.Context) ([]Token, error) {
	return get[[]Token](ctx, c, "/v1/tokens", nil)
}

// MakeToken creates a token.
func (c *Client) MakeToken(ctx context.Context, name string, r TokenRequest) (*NewToken, error) {
	var created NewToken
	err := c.change(ctx, "/v1/tokens/"+url.PathEscape(name), r, &created)
	return &created, err
}

// RemoveToken revokes a token.
func (c *Client) RemoveToken(ctx context.Context, name string) error {
	return c.command(ctx, "/v1/tokens/"+url.PathEscape(name)+"/remove", &struct{}{})
}
