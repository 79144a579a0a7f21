package api

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/internal/audit"
	"github.com/fairlead-io/fairlead/runtime/internal/sessions"
)

type serverKey struct{}

// sessionSharer is a backend whose nodes share the sessions of tokens.
type sessionSharer interface {
	TokenStore
	SharedSessions() *sessions.Shared
	TokenWithHash(sessions.Hash) *Token
}

// sharedSession returns the token of an open shared session, or nil, and the hash of the session's key.
func (s *Server) sharedSession(id string) (token *Token, key sessions.Hash) {
	if sharer, ok := s.backend.(sessionSharer); ok {
		if record, open := sharer.SharedSessions().Lookup(id, time.Now()); open {
			return sharer.TokenWithHash(record.Token), record.Key
		}
	}
	return nil, key
}

// withServer lets the handlers in Options.Pages start and end sessions.
func (s *Server) withServer(r *http.Request) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), serverKey{}, s))
}

// ErrQueueToken is the error of [BeginSession] for a token that can open no page.
var ErrQueueToken error = refused("a token with the role application only connects to queues")

// BeginSession exchanges a token for the ID of a console session, for use in [TokenCookie]. The
// session has the token's rights and ends when the token is revoked. r must be a request to one of
// Options.Pages. The error is a *Problem.
func BeginSession(r *http.Request, token string) (id string, err error) {
	s, ok := r.Context().Value(serverKey{}).(*Server)
	if !ok || sessions.IsID(token) { // a session must not extend itself
		return "", unauthorized("the token is not valid")
	}
	h, p := s.bearer(r, "Bearer "+token, fromLoopback(r))
	if p != nil {
		return "", p
	}
	if h.Role == RoleApplication {
		return "", ErrQueueToken
	}
	audit.Note(r.Context(), audit.SignIn(h.Name, h.Role, h.Applications))
	if sharer, ok := s.backend.(sessionSharer); ok && sharer.TokenOf(token) != nil {
		id = sessions.NewID()
		sharer.SharedSessions().Begin(id, token, s.sessionKey(id), time.Now())
		return id, nil
	}
	return s.sessions.Begin(token, time.Now()), nil
}

// IsSignedIn reports whether a session is still valid. r must be a request to one of Options.Pages.
func IsSignedIn(r *http.Request, id string) bool {
	s, ok := r.Context().Value(serverKey{}).(*Server)
	if !ok {
		return false
	}
	_, p := s.bearer(r, "Bearer "+id, fromLoopback(r))
	return p == nil
}

// EndSession ends a session that [BeginSession] started.
func EndSession(r *http.Request, id string) {
	if s, ok := r.Context().Value(serverKey{}).(*Server); ok {
		if h, p := s.bearer(r, "Bearer "+id, fromLoopback(r)); p == nil && sessions.IsID(id) {
			audit.Note(r.Context(), audit.Event{Kind: audit.SignedOut, User: h.Name, Text: "web console"})
		}
		s.sessions.End(id)
		if sharer, ok := s.backend.(sessionSharer); ok {
			sharer.SharedSessions().End(id, time.Now())
		}
	}
}

// Browsers send a cookie to every port of a host, so a session's cookie must not be enough to
// create a token, deploy a new file or download the secrets. Such requests also need the session's
// key. The browser gets it once, at sign-in, and keeps it in storage that only this origin can read.
const sessionKeyHeader = "Fairlead-Session-Key"

func (s *Server) sessionKey(id string) string {
	mac := hmac.New(sha256.New, []byte(s.sessionSecret))
	mac.Write([]byte(id))
	return hex.EncodeToString(mac.Sum(nil))
}

// LandingPage returns the address to redirect to after a session has begun. Its fragment, which
// browsers send to no server, has the key that the session needs for admin routes.
func LandingPage(r *http.Request, session string) string {
	if s, ok := r.Context().Value(serverKey{}).(*Server); ok {
		return "/#key=" + s.sessionKey(session)
	}
	return "/"
}

// keyHolderCookie has the address at which the browser got the key of its session.
const keyHolderCookie = "fairlead_signed_in_at"

// NoteKeyHolder records the address of a sign-in, for [LacksSessionKey].
func NoteKeyHolder(w http.ResponseWriter, r *http.Request) {
	http.SetCookie(w, &http.Cookie{
		Name: keyHolderCookie, Value: r.Host, Path: "/", MaxAge: int(sessions.Lifetime.Seconds()),
		HttpOnly: true, SameSite: http.SameSiteStrictMode, Secure: r.TLS != nil,
	})
}

// LacksSessionKey reports whether a browser signed in at another port of this host name. It then has the
// session's cookie, but not its key. Another name means that a proxy has rewritten it.
func LacksSessionKey(r *http.Request) bool {
	c, err := r.Cookie(keyHolderCookie)
	if err != nil || !sessions.IsID(strings.TrimPrefix(authorization(r), "Bearer ")) {
		return false
	}
	there, here := url.URL{Host: c.Value}, url.URL{Host: r.Host}
	return there.Hostname() == here.Hostname() && there.Port() != here.Port()
}

// checkSession refuses a session's request for an admin route unless it has the session's key.
func (s *Server) checkSession(r *http.Request) *Problem {
	credential := strings.TrimPrefix(authorization(r), "Bearer ")
	if !sessions.IsID(credential) || !s.router.needsSessionKey(r) {
		return nil
	}
	token, want := s.sharedSession(credential)
	if token == nil {
		want = sessions.HashOf(s.sessionKey(credential))
	}
	if given := sessions.HashOf(r.Header.Get(sessionKeyHeader)); hmac.Equal(given[:], want[:]) {
		return nil
	}
	return refused("a web console session cannot use %s without its key; sign in again, or use a token, a certificate or the node's socket", r.URL.Path)
}

// RoleOf returns the role of the caller of one of Options.Pages, whether or not it has authenticated.
func RoleOf(r *http.Request) string {
	if h := PrincipalFrom(r.Context()); h != nil {
		return h.Role
	}
	s, ok := r.Context().Value(serverKey{}).(*Server)
	if ok && !s.opts.RemoteChanges && !fromLoopback(r) && peerOf(r) != unixPeer {
		return RoleViewer
	}
	return RoleAdmin
}
