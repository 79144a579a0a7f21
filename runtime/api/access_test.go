package api

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

// tokenBackend has a token for each role, whose secret is the role's name.
type tokenBackend struct{ *secretBackend }

func (tokenBackend) Tokens(context.Context) ([]Token, error) { return nil, nil }

func (tokenBackend) MakeToken(_ context.Context, name string, r TokenRequest) (*NewToken, error) {
	return &NewToken{Token: Token{Name: name, Role: r.Role}, Secret: "secret"}, nil
}

func (tokenBackend) RemoveToken(context.Context, string) error { return nil }

// CertificateOf accepts only anna's certificate.
func (tokenBackend) CertificateOf(cert *x509.Certificate) *Token {
	if cert.Subject.CommonName == "anna" {
		return &Token{Name: "anna", Role: RoleOperator, Certificate: true}
	}
	return nil
}

func (tokenBackend) TokenOf(secret string) *Token {
	for _, role := range Roles {
		if secret == role {
			return &Token{Name: "of-" + role, Role: role}
		}
	}
	if secret == "night" {
		return &Token{Name: "night", Role: RoleOperator, Scope: Scope{Hosts: []string{"intake"}}}
	}
	return nil
}

// responseTo returns a server's response to a request from the given address.
func responseTo(t *testing.T, o Options, from, token, method, path string, encrypted bool) (status int, body string) {
	t.Helper()
	s := newCheckedServer(t, tokenBackend{&secretBackend{sample(), map[string]string{"bank": "x"}}}, o)
	r := httptest.NewRequestWithContext(t.Context(), method, "http://10.0.0.1:7948"+path, strings.NewReader("{}"))
	r.Header.Set("Content-Type", "application/json")
	r.RemoteAddr = from
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	r.TLS = nil
	if encrypted {
		r.TLS = &tls.ConnectionState{}
	}
	r = r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, net.Addr(&net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 7948})))
	w := httptest.NewRecorder()
	s.Handler().ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

// forcedRoutes returns all routes, changed so that they are served with any backend.
func forcedRoutes() (all []*route) {
	for _, r := range allRoutes() {
		all = append(all, newRoute(r.Route, func(s *Server) (http.Handler, bool) {
			h, _ := r.handler(s)
			return h, true
		}))
	}
	return all
}

// serves reports whether a route accepts a method, by reaching its backend or responding.
func serves(s *Server, method, path string) (yes bool) {
	defer func() {
		if recover() != nil {
			yes = true // the backend is nil
		}
	}()
	r := httptest.NewRequestWithContext(context.Background(), method, path, strings.NewReader("{}"))
	w := httptest.NewRecorder()
	s.router.mux.ServeHTTP(w, r)
	return w.Code != http.StatusMethodNotAllowed
}

// Every route has a role, and each role can use exactly its documented routes.
func TestEachRoleOnEachRoute(t *testing.T) {
	s := NewServer(tokenBackend{&secretBackend{sample(), map[string]string{}}}, Options{
		TokensOnly: true, Metrics: http.NotFoundHandler(), Log: slog.New(slog.DiscardHandler),
	})
	s.router = newRouter(s, forcedRoutes())
	said, found := Rights(), map[string]bool{}
	for _, pattern := range append(slices.Collect(maps.Keys(s.router.served)), "/") {
		_, path, hasMethod := strings.Cut(pattern, " ")
		if !hasMethod {
			path = pattern
		}
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			request := strings.NewReplacer("{name}", "x", "{id}", idA, "{version}", "1").Replace(path)
			if hasMethod && !strings.HasPrefix(pattern, method) || !serves(s, method, request) || method+path == "POST/" {
				continue
			}
			least, known := said[method+" "+path]
			if !known {
				t.Errorf("%s %s is served but not declared: the handler does not match the route's method", method, path)
			}
			found[method+" "+path] = true
			for i, role := range Roles {
				r := httptest.NewRequestWithContext(t.Context(), method, request, nil)
				r.Header.Set("Authorization", "Bearer "+role)
				r.Header.Set("Content-Type", "application/json")
				if s.router.routeFor(r).Upload {
					r.Header.Set("Content-Type", binaryType)
				}
				r.TLS = &tls.ConnectionState{}
				if _, refusal := s.admit(r); (refusal != nil) != (i < slices.Index(Roles, least)) {
					t.Errorf("%s %s with the role %s: %v", method, path, role, refusal)
				}
			}
		}
	}
	for route := range said {
		if !found[route] {
			t.Errorf("%s is declared but not served", route)
		}
	}
}

func TestAccessDenials(t *testing.T) {
	const here, elsewhere = "127.0.0.1:4711", "10.0.0.7:4711"
	only := Options{TokensOnly: true}
	for name, tt := range map[string]struct {
		o            Options
		from, token  string
		method, path string
		encrypted    bool
		status       int
		says         string
	}{
		"no token":             {only, here, "", "GET", "/v1/status", true, 401, "fairlead token create"},
		"no token for probes":  {only, elsewhere, "", "GET", "/healthz", false, 200, ""},
		"unknown token":        {only, here, "stolen", "GET", "/v1/status", true, 401, "not valid"},
		"unencrypted":          {only, elsewhere, RoleAdmin, "GET", "/v1/status", false, 403, "unencrypted"},
		"unencrypted and here": {only, here, RoleAdmin, "GET", "/v1/status", false, 200, ""},
		"as before: read":      {Options{}, elsewhere, "", "GET", "/v1/status", false, 200, ""},
		"as before: change":    {Options{}, elsewhere, "", "POST", "/v1/hosts/intake/stop", false, 403, "need a token"},
		"as before: here":      {Options{}, here, "", "POST", "/v1/hosts/intake/stop", false, 200, ""},
		"a wrong token here":   {Options{}, here, "stolen", "POST", "/v1/hosts/intake/stop", false, 401, "not valid"},
		"nodes for one host":   {only, here, "night", "POST", "/v1/nodes/node-a/drain", true, 403, "limited to the hosts intake"},
		"a later version":      {only, here, RoleOperator, "POST", "/v1/of-a-later-version", true, 403, "needs the role admin"},
		"the file for others":  {only, here, RoleOperator, "GET", "/v1/deployments/newest", true, 404, ""},
	} {
		status, body := responseTo(t, tt.o, tt.from, tt.token, tt.method, tt.path, tt.encrypted)
		if status != tt.status || !strings.Contains(body, tt.says) {
			t.Errorf("%s: got %d %s, want %d with %q", name, status, body, tt.status, tt.says)
		}
	}
}

func TestOperatorScope(t *testing.T) {
	night := &Principal{Name: "token night", Role: RoleOperator, Scope: Scope{Hosts: []string{"intake"}, Groups: []string{"mail"}, Locations: []string{"bank"}}}
	ctx := WithPrincipal(t.Context(), night)
	for _, p := range []Target{{"intake", "edi", ""}, {"intake", "edi", "orders"}, {"pop", "mail", ""}, {"payments", "payments", "bank"}} {
		if err := Authorize(ctx, p); err != nil {
			t.Error(err)
		}
	}
	for _, p := range []Target{{"payments", "payments", ""}, {"payments", "payments", "salaries"}, {"", "", ""}} {
		if err := Authorize(ctx, p); err == nil || !strings.Contains(err.Error(), "token night is limited to the hosts intake and the groups mail and the locations bank and has no access to") {
			t.Errorf("a command for %v: %v", p, err)
		}
	}
	if err := Authorize(t.Context(), Target{Host: "payments"}); err != nil {
		t.Errorf("without a token: %v", err)
	}
}

// A browser without a token is redirected to the sign-in page. The resulting cookie is
// equivalent to the header, but does not let forms on other sites through.
func TestBrowserSignIn(t *testing.T) {
	page := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusOK) }
	s := NewServer(tokenBackend{&secretBackend{sample(), map[string]string{}}}, Options{TokensOnly: true, Pages: map[string]http.HandlerFunc{
		"GET /{$}": page, "GET " + SignInPath: page, "POST " + SignInPath: page,
	}})
	ask := func(method, path, cookie, kind string) (int, string) {
		r := httptest.NewRequestWithContext(t.Context(), method, "http://127.0.0.1:7948"+path, strings.NewReader("{}"))
		r.RemoteAddr = "127.0.0.1:4711"
		r.Header.Set("Accept", "text/html")
		r.Header.Set("Content-Type", kind)
		if cookie != "" {
			r.AddCookie(&http.Cookie{Name: TokenCookie, Value: cookie})
		}
		w := httptest.NewRecorder()
		s.Handler().ServeHTTP(w, r)
		return w.Code, w.Header().Get("Location")
	}
	const form, inJSON = "application/x-www-form-urlencoded", "application/json"
	for name, tt := range map[string]struct {
		method, path, cookie, kind string
		status                     int
		to                         string
	}{
		"without a token":      {"GET", "/", "", "", 303, SignInPath},
		"the page itself":      {"GET", SignInPath, "", "", 200, ""},
		"its form":             {"POST", SignInPath, "", form, 200, ""},
		"signed in":            {"GET", "/", RoleViewer, "", 200, ""},
		"with a wrong token":   {"GET", "/", "stolen", "", 303, SignInPath},
		"an order":             {"POST", "/v1/hosts/intake/stop", RoleOperator, inJSON, 200, ""},
		"an order by a form":   {"POST", "/v1/hosts/intake/stop", RoleOperator, form, 415, ""},
		"an order by viewers":  {"POST", "/v1/hosts/intake/stop", RoleViewer, inJSON, 403, ""},
		"programs get no page": {"GET", "/v1/status", "", "", 401, ""},
	} {
		if status, to := ask(tt.method, tt.path, tt.cookie, tt.kind); status != tt.status || to != tt.to {
			t.Errorf("%s: %d to %q, want %d to %q", name, status, to, tt.status, tt.to)
		}
	}
}

func TestScopeRejectsEmptyName(t *testing.T) {
	for _, r := range []TokenRequest{{Hosts: []string{""}}, {Groups: []string{"a", ""}}, {Locations: []string{""}}} {
		r.Role = RoleOperator
		if err := validateToken(r, "night"); err == nil || !strings.Contains(err.Error(), "empty name") {
			t.Errorf("%+v: %v", r, err)
		}
	}
}
