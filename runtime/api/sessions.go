package api

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/sessions"
)

type serverKey struct{}

// withServer lets the handlers in Options.Pages start and end sessions.
func (s *Server) withServer(r *http.Request) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), serverKey{}, s))
}

// BeginSession exchanges a token for the ID of a console session, for use in [TokenCookie]. The
// session has the token's rights and ends when the token is revoked. r must be a request to one of
// Options.Pages. The error is a *Problem.
func BeginSession(r *http.Request, token string) (id string, err error) {
	s, ok := r.Context().Value(serverKey{}).(*Server)
	if !ok || sessions.IsID(token) { // a session must not extend itself
		return "", unauthorized("the token is not valid")
	}
	if _, p := s.bearer(r, "Bearer "+token, fromLoopback(r)); p != nil {
		return "", p
	}
	return s.sessions.Begin(token, time.Now()), nil
}

// EndSession ends a session that [BeginSession] started.
func EndSession(r *http.Request, id string) {
	if s, ok := r.Context().Value(serverKey{}).(*Server); ok {
		s.sessions.End(id)
	}
}

// checkSession limits sessions to the routes that the web console uses. Browsers send a cookie
// to every port of a host, so a session must not be enough to create a token, deploy a new file
// or download the secrets.
func (s *Server) checkSession(r *http.Request) *Problem {
	credential := strings.TrimPrefix(authorization(r), "Bearer ")
	if !sessions.IsID(credential) || s.router.roleFor(r) != RoleAdmin {
		return nil
	}
	if _, pattern := s.router.Handler(r); strings.HasSuffix(pattern, "/v1/deployments/{version}/restore") {
		return nil
	}
	return refused("a web console session cannot use %s; use a token, a certificate or the node's socket", r.URL.Path)
}
