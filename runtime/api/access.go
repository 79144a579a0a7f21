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

	"github.com/fairlead-io/fairlead/internal/sessions"
)

// admit decides whether a request may go on, and returns it with what is known of its sender.
//
// Whoever may write to the node's unix socket may do everything. At the address, a token, a
// certificate or a session says what its holder may do. Without one everybody may read, and users
// of this machine may do everything, unless Options.TokensOnly ends that.
func (s *Server) admit(r *http.Request) (*http.Request, *Problem) {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if local != nil && local.Network() == "unix" {
		return r, refusesForm(r)
	}
	// A name that an attacker lets point to 127.0.0.1 makes his page and this API
	// one origin to the browser (DNS rebinding). He cannot do that with an IP
	// address or with localhost.
	if isLoopback(local) && !isLocalName(r.Host) {
		return r, refused("host %q is not a name of this loopback address; use 127.0.0.1 or localhost", r.Host)
	}
	here := fromLoopback(r)
	if isOpen(r.URL.Path) {
		return r, nil // without anything of the cluster; the only forms that are taken are there
	}
	h, p := s.holderOf(r, here)
	switch {
	case p != nil:
		return r, p
	case h != nil:
		who := h.Name
		if !here {
			who += " from " + remoteIP(r).String()
		}
		return s.admitHolder(r.WithContext(WithHolder(WithCaller(r.Context(), who), h)), h)
	case s.opts.CurrentTokensOnly(r.Context()):
		return r, unauthorized("authentication required: create a token on the node with `fairlead token make NAME`, and pass it in FAIRLEAD_TOKEN")
	case (r.Method == http.MethodPost || s.router.roleFor(r) != RoleViewer) && !here && !s.opts.RemoteChanges:
		return r, refused("changes and the content of messages are only to be had on the unix socket, from this machine, or with a token or a certificate (`fairlead token make NAME` on the node)")
	}
	return r, refusesForm(r)
}

// remoteIP is the client's address; the zero value if it has none.
func remoteIP(r *http.Request) netip.Addr {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr)
	return remote.Addr().Unmap()
}

func fromLoopback(r *http.Request) bool { return remoteIP(r).IsLoopback() }

// The page on which people sign in, with those below it, and the files of all pages. They need no
// token.
const (
	SignInPath = "/sign-in"
	AssetsPath = "/assets/"
)

// TokenCookie holds the ID of a web console session.
const TokenCookie = "fairlead_token"

// isOpen reports whether a path is for everybody: those for signing in, the files of the pages, and
// those for load balancers, which learn nothing there.
func isOpen(path string) bool {
	return path == SignInPath || strings.HasPrefix(path, SignInPath+"/") || strings.HasPrefix(path, AssetsPath) || path == "/healthz" || path == "/readyz"
}

// holderOf finds out who has sent a request; nil: the request has nothing that says it.
func (s *Server) holderOf(r *http.Request, here bool) (*Holder, *Problem) {
	switch given := authorization(r); {
	case given != "":
		return s.bearer(r, given, here)
	case r.TLS != nil && len(r.TLS.PeerCertificates) > 0:
		return s.certified(r.TLS.PeerCertificates[0])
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

func (s *Server) bearer(r *http.Request, given string, here bool) (*Holder, *Problem) {
	secret, isBearer := strings.CutPrefix(given, "Bearer ")
	keeper, ok := s.backend.(TokenKeeper)
	if !isBearer || !ok {
		return nil, unauthorized("want the header Authorization: Bearer TOKEN")
	}
	if r.TLS == nil && !here {
		return nil, refused("the token has come unencrypted, and others may have read it: remove it, set listen.http_tls, and use https")
	}
	if token, ok := s.sessions.Lookup(secret, time.Now()); ok {
		secret = token
	}
	if t := keeper.TokenOf(secret); t != nil {
		return t.holder("token "), nil
	}
	if people := s.opts.CurrentPeople(); people != nil {
		h, err := people.Holder(r.Context(), secret)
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
	return nil, unauthorized("the token is not valid, or not any more; see `fairlead token list` on the node")
}

// People knows who has signed in elsewhere.
type People interface {
	// Holder returns who has shown the secret; nil: the secret is of another kind. The error says
	// why the secret is not accepted, and does not repeat it.
	Holder(ctx context.Context, secret string) (*Holder, error)
}

func (s *Server) certified(cert *x509.Certificate) (*Holder, *Problem) {
	if keeper, ok := s.backend.(TokenKeeper); ok {
		if t := keeper.CertificateOf(cert); t != nil {
			return t.holder("certificate "), nil
		}
	}
	return nil, unauthorized("the certificate of %q lets nobody in, or not any more; see `fairlead token list` on the node", cert.Subject.CommonName)
}

// admitHolder decides by the rights of the request's sender.
func (s *Server) admitHolder(r *http.Request, h *Holder) (*http.Request, *Problem) {
	if need := s.router.roleFor(r); slices.Index(Roles, h.Role) < slices.Index(Roles, need) {
		return r, refused("%s has the role %s, and this needs the role %s", h.Name, h.Role, need)
	}
	if !h.All() && strings.HasPrefix(r.URL.Path, "/v1/nodes/") && r.Method == http.MethodPost {
		return r, refused("%s is for %s, and not for nodes", h.Name, h.Scope)
	}
	if p := s.refusesSession(r); p != nil {
		return r, p
	}
	return r, refusesForm(r)
}

// isAdmin reports whether the sender of a request has shown that he is one.
func isAdmin(ctx context.Context) bool {
	h := HolderIn(ctx)
	return h != nil && h.Role == RoleAdmin
}

func unauthorized(format string, args ...any) *Problem {
	return problem(TypeRefused, "who are you?", http.StatusUnauthorized, format, args)
}
