package web

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// console is a node behind the real API, with one admin token.
type console struct {
	*cluster
	api.TokenStore

	t       *testing.T
	handler http.Handler
	token   string
}

func (c *console) TokenOf(secret string) *api.Token {
	if secret == "" || secret != c.token {
		return nil
	}
	return &api.Token{Name: "anna", Role: api.RoleAdmin}
}

func (*console) Ready(context.Context) error { return nil }

func newConsole(t *testing.T) *console {
	t.Helper()
	c, log := &console{cluster: newCluster(1), t: t, token: "fairlead_ADMIN"}, slog.New(slog.DiscardHandler)
	pages, err := New(c, log, nil)
	if err != nil {
		t.Fatal(err)
	}
	c.handler = api.NewServer(c, api.Options{Pages: pages, TokensOnly: true, Log: log}).Handler()
	return c
}

func (c *console) request(method, path, session, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequestWithContext(c.t.Context(), method, path, strings.NewReader(body))
	r.RemoteAddr = "127.0.0.1:4711"
	r.Header.Set("Content-Type", "application/json")
	if path == api.SignInPath {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	r.AddCookie(&http.Cookie{Name: api.TokenCookie, Value: session})
	w := httptest.NewRecorder()
	c.handler.ServeHTTP(w, r)
	return w
}

// signIn returns the session's ID, or "" if the token is refused.
func (c *console) signIn(token string) string {
	c.t.Helper()
	cookies := c.request(http.MethodPost, api.SignInPath, "", "token="+url.QueryEscape(token)).Result().Cookies()
	if len(cookies) == 0 {
		return ""
	}
	if k := cookies[0]; strings.Contains(k.Value, c.token) || !k.HttpOnly || k.SameSite != http.SameSiteStrictMode {
		c.t.Errorf("the cookie is %+v", k)
	}
	return cookies[0].Value
}

func (c *console) want(status int, method, path, session string) {
	c.t.Helper()
	if w := c.request(method, path, session, "{}"); w.Code != status {
		c.t.Errorf("%s %s: got %d %.200s, want %d", method, path, w.Code, w.Body, status)
	}
}

func TestSessionEndsAtSignOutOrRevocation(t *testing.T) {
	c := newConsole(t)
	first, second := c.signIn(" "+c.token+" "), c.signIn(c.token)
	c.want(http.StatusOK, http.MethodGet, "/", first)
	c.want(http.StatusSeeOther, http.MethodPost, signOutPath, first)
	c.want(http.StatusUnauthorized, http.MethodGet, "/", first)
	c.want(http.StatusOK, http.MethodGet, "/", second)
	c.token = "another"
	c.want(http.StatusUnauthorized, http.MethodGet, "/", second)
}

func TestSessionCannotEscalate(t *testing.T) {
	c := newConsole(t)
	session := c.signIn(c.token)
	c.want(http.StatusOK, http.MethodPost, "/v1/deployments/1/restore", session)
	for _, path := range []string{"/v1/tokens/successor", "/v1/deployments", "/v1/backup"} {
		c.want(http.StatusForbidden, http.MethodPost, path, session)
	}
	for _, token := range []string{session, "guessed", ""} {
		if c.signIn(token) != "" {
			t.Errorf("signed in with %q", token)
		}
	}
}
