package api

import (
	"context"
	"crypto/x509"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/internal/sessions"
)

// admit authenticates and authorizes a request, and returns it with the caller's identity.
//
// Anyone who can write to the node's unix socket has full access. On the TCP address, a token,
// certificate or session determines the caller's rights. Without one, anyone can read and local
// users have full access, unless Options.TokensOnly is set.
func (s *Server) admit(r *http.Request) (*http.Request, *Problem) {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if local != nil && local.Network() == "unix" {
		return r, s.checkBodyType(r)
	}
	// Prevent DNS rebinding: if an attacker points a name at 127.0.0.1, the browser treats the
	// attacker's page and this API as one origin. That is not possible with an IP address or
	// localhost, and gains nothing if every request needs credentials.
	if isLoopback(local) && !isLocalName(r.Host) && !s.opts.CurrentTokensOnly(r.Context()) {
		return r, refused("host %q is not allowed on a loopback address; use 127.0.0.1 or localhost, or require tokens with listen.http_access", r.Host)
	}
	here := fromLoopback(r)
	if isPublic(r.URL.Path) {
		return r, nil // these paths expose no cluster data, and are the only ones that accept forms
	}
	h, p := s.authenticate(r, here)
	switch {
	case p != nil:
		return r, p
	case h != nil:
		return s.authorize(r.WithContext(WithPrincipal(WithCaller(r.Context(), callerName(h.Name, r)), h)), h)
	case s.opts.CurrentTokensOnly(r.Context()):
		return r, unauthorized("authentication required: create a token on the node with `fairlead token create NAME`, and pass it in FAIRLEAD_TOKEN")
	case (r.Method == http.MethodPost || s.router.roleFor(r) != RoleViewer) && !here && !s.opts.RemoteChanges:
		return r, refused("remote clients need a token or a certificate to make changes or read message content: run `fairlead token create NAME` on the node, or use its unix socket")
	}
	return r, s.checkBodyType(r)
}

// remoteIP returns the client's address, or the zero value if it has none.
func remoteIP(r *http.Request) netip.Addr {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr)
	return remote.Addr().Unmap()
}

func fromLoopback(r *http.Request) bool { return remoteIP(r).IsLoopback() }

// Paths of the sign-in pages and the console's static files. They need no authentication.
const (
	SignInPath = "/sign-in"
	AssetsPath = "/assets/"
)

// NotFoundPage is the key in Options.Pages of the page that browsers get for an unknown path.
const NotFoundPage = "GET /not-found"

// TokenCookie holds the ID of a web console session.
const TokenCookie = "fairlead_token"

// isPublic reports whether a path needs no authentication: the sign-in pages, static files and
// the health checks for load balancers, which only reveal whether this node is ready.
func isPublic(path string) bool {
	signIn := path == SignInPath || strings.HasPrefix(path, SignInPath+"/")
	asset := strings.HasPrefix(path, AssetsPath)
	nodeCheck := slices.Contains([]string{getHealth.path(), getReadiness.path(), getReplicaReadiness.path()}, path)
	hostCheck := strings.HasPrefix(path, getHostReadiness.path(""))
	return signIn || asset || nodeCheck || hostCheck
}

// authenticate identifies the caller. It returns nil if the request has no credentials.
func (s *Server) authenticate(r *http.Request, here bool) (*Principal, *Problem) {
	switch given := authorization(r); {
	case given != "":
		return s.bearer(r, given, here)
	case r.TLS != nil && len(r.TLS.PeerCertificates) > 0:
		return s.certificatePrincipal(r.TLS.PeerCertificates[0])
	}
	return nil, nil
}

// authorization returns the Authorization header, or the cookie in the same form.
func authorization(r *http.Request) string {
	given := r.Header.Get("Authorization")
	if c, err := r.Cookie(TokenCookie); given == "" && err == nil && c.Value != "" {
		return "Bearer " + c.Value
	}
	return given
}

func (s *Server) bearer(r *http.Request, given string, here bool) (*Principal, *Problem) {
	secret, isBearer := strings.CutPrefix(given, "Bearer ")
	store, ok := s.backend.(TokenStore)
	if !isBearer || !ok {
		return nil, unauthorized("the Authorization header must have the form \"Bearer TOKEN\"")
	}
	if r.TLS == nil && !here {
		return nil, refused("the token was sent unencrypted and may have been intercepted: revoke it, set listen.http_tls, and use https")
	}
	if t, _ := s.sharedSession(secret); t != nil {
		return principalOf(t, "token "), nil
	}
	if token, ok := s.sessions.Lookup(secret, time.Now()); ok {
		secret = token
	}
	if t := store.TokenOf(secret); t != nil {
		return principalOf(t, "token "), nil
	}
	if provider := s.opts.CurrentPeople(); provider != nil {
		h, err := provider.Holder(r.Context(), secret)
		if err != nil {
			return nil, unauthorized("%v", err)
		}
		if h != nil {
			return h, nil
		}
	}
	if sessions.IsID(secret) {
		return nil, unauthorized("%v", sessions.ErrEnded)
	}
	return nil, unauthorized("the token is not valid: it is unknown, expired or revoked; check `fairlead token list` on the node")
}

// Authenticator identifies users who sign in through an external identity provider.
type Authenticator interface {
	// Holder returns the principal that the secret belongs to, or nil if it does not handle this
	// kind of secret. An error explains why the secret was rejected, and must not include the
	// secret.
	Holder(ctx context.Context, secret string) (*Principal, error)
}

func (s *Server) certificatePrincipal(cert *x509.Certificate) (*Principal, *Problem) {
	if store, ok := s.backend.(TokenStore); ok {
		if t := store.CertificateOf(cert); t != nil {
			return principalOf(t, "certificate "), nil
		}
	}
	return nil, unauthorized("the certificate of %q is not valid: it is unknown, expired or revoked; check `fairlead token list` on the node", cert.Subject.CommonName)
}

// authorize checks the request against the principal's role and scope.
func (s *Server) authorize(r *http.Request, h *Principal) (*http.Request, *Problem) {
	if need := s.router.roleFor(r); !h.hasRole(need) {
		if p := s.authorizeByApplication(r, h, need); p != nil {
			return r, p
		}
	}
	if !h.All() && strings.HasPrefix(r.URL.Path, "/v1/nodes/") && r.Method == http.MethodPost {
		return r, refused("%s is limited to %s and cannot manage nodes", h.Name, h.Scope)
	}
	if p := s.checkSession(r); p != nil {
		return r, p
	}
	return r, s.checkBodyType(r)
}

// isDeployer reports whether the caller is authenticated and may deploy some application.
func isDeployer(ctx context.Context) bool {
	h := PrincipalFrom(ctx)
	return h != nil && (h.Role == RoleAdmin || len(h.applicationsWith(appname.Deploy)) > 0)
}

func unauthorized(format string, args ...any) *Problem {
	return problem(TypeRefused, "unauthorized", http.StatusUnauthorized, format, args)
}
