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

// TokenKeeper is a [Backend] that knows who may use the API from elsewhere.
type TokenKeeper interface {
	// Tokens returns all tokens, sorted by name.
	Tokens(ctx context.Context) ([]Token, error)
	// MakeToken makes a token. Its secret is returned once and not kept.
	MakeToken(ctx context.Context, name string, r TokenRequest) (*NewToken, error)
	RemoveToken(ctx context.Context, name string) error
	// TokenOf returns the token that has the secret, nil if none has, or it has expired.
	TokenOf(secret string) *Token
	// CertificateOf returns the token that is used by showing the certificate, nil if none is, or it
	// has expired. That the sender has the certificate's key is proved already.
	CertificateOf(cert *x509.Certificate) *Token
}

// Token is the right to use the API, by a secret or by a certificate.
type Token struct {
	Name string `json:"name"`
	Role string `json:"role"`
	// Scope is what an operator answers for.
	Scope

	// Queues are what an application may use: QUEUE, QUEUE:put or QUEUE:get.
	Queues []string `json:"queues,omitempty"`

	Made time.Time `json:"made"`
	// Expires is nil if the token does not.
	Expires *time.Time `json:"expires,omitempty"`
	// Certificate: the holder shows a certificate, and no secret.
	Certificate bool `json:"certificate,omitempty"`
}

// holder is who uses the token; kind tells tokens and certificates apart.
func (t *Token) holder(kind string) *Holder {
	return &Holder{Name: kind + t.Name, Role: t.Role, Scope: t.Scope}
}

// TokenRequest is the body of POST /v1/tokens/{name}.
type TokenRequest struct {
	Role      string   `json:"role"`
	Hosts     []string `json:"hosts,omitempty"`
	Groups    []string `json:"groups,omitempty"`
	Locations []string `json:"locations,omitempty"`
	// Queues is required with RoleApplication, and not allowed with other roles; see Token.
	Queues []string `json:"queues,omitempty"`
	// ValidForMS is the time until the token expires, in milliseconds; 0: it does not. A
	// certificate needs one, of at most MaxCertificate.
	ValidForMS int64 `json:"valid_for_ms,omitempty"`
	// CertificateRequest asks for a certificate instead of a secret: PKCS #10 in PEM. Only its key
	// counts.
	CertificateRequest string `json:"certificate_request,omitempty"`
}

// MaxCertificate is how long a certificate may be valid.
const MaxCertificate = 366 * 24 * time.Hour

// NewToken is a token with its secret or certificate.
type NewToken struct {
	Token

	// Secret goes into the header "Authorization: Bearer SECRET". Empty for a certificate.
	Secret string `json:"secret"`
	// PEM has the certificate, and behind it the authorities by which the holder knows the nodes.
	PEM string `json:"pem,omitempty"`
}

// wrong says what of a request cannot be; nil: nothing.
func (q *TokenRequest) wrong(name string) error {
	scope := Scope{q.Hosts, q.Groups, q.Locations}
	switch {
	case !secrets.ValidName(name):
		return BadRequest("%q cannot be the name of a token; %s", name, secrets.NameRemedy)
	case (q.Role == RoleApplication) != (len(q.Queues) > 0):
		return BadRequest("the role application needs queues, and no other role can have any")
	case q.Role == RoleApplication && q.CertificateRequest != "":
		return BadRequest("applications log in with a token, not with a certificate")
	case !slices.Contains(Roles, q.Role) && q.Role != RoleApplication:
		return BadRequest("role %q: want viewer, operator or admin", q.Role)
	case q.Role != RoleOperator && !scope.All():
		return BadRequest("%s belong to operators: a %s has the same rights everywhere", scope, q.Role)
	case slices.Contains(slices.Concat(q.Hosts, q.Groups, q.Locations), ""):
		return BadRequest("one of hosts, groups and locations is an empty name")
	case q.ValidForMS < 0:
		return BadRequest("valid_for_ms is %d, want 0 or more", q.ValidForMS)
	case q.ValidForMS > math.MaxInt64/int64(time.Millisecond):
		return BadRequest("valid_for_ms is %d, which is too large; use 0 for a token that does not expire", q.ValidForMS)
	case q.CertificateRequest != "" && (q.ValidForMS == 0 || q.ValidForMS > MaxCertificate.Milliseconds()):
		return BadRequest("valid_for_ms is %d: a certificate is valid for at most %d (a year)", q.ValidForMS, MaxCertificate.Milliseconds())
	}
	return nil
}

func (s *Server) tokenRoutes(mux *router) {
	keeper, ok := s.backend.(TokenKeeper)
	if !ok {
		return
	}
	mux.Handle("/v1/tokens", s.only(http.MethodGet, requestTimeout, func(r *http.Request) (any, error) {
		return list(keeper.Tokens(r.Context()))
	}))
	mux.Handle("/v1/tokens/{name}", s.change(func(r *http.Request) (any, error) {
		var q TokenRequest
		if err := decode(r, maxSmallBody, &q); err != nil {
			return nil, err
		}
		name := r.PathValue("name")
		if err := q.wrong(name); err != nil {
			return nil, err
		}
		return keeper.MakeToken(r.Context(), name, q)
	}))
	mux.Handle("/v1/tokens/{name}/remove", s.order(func(r *http.Request) (any, error) {
		return struct{}{}, keeper.RemoveToken(r.Context(), r.PathValue("name"))
	}))
}

// Tokens returns all tokens.
func (c *Client) Tokens(ctx context.Context) ([]Token, error) {
	return get[[]Token](ctx, c, "/v1/tokens", nil)
}

// MakeToken makes a token.
func (c *Client) MakeToken(ctx context.Context, name string, r TokenRequest) (*NewToken, error) {
	var made NewToken
	err := c.change(ctx, "/v1/tokens/"+url.PathEscape(name), r, &made)
	return &made, err
}

// RemoveToken ends the rights of a token's holder.
func (c *Client) RemoveToken(ctx context.Context, name string) error {
	return c.order(ctx, "/v1/tokens/"+url.PathEscape(name)+"/remove", &struct{}{})
}
