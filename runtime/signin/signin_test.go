package signin

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"go.uber.org/goleak"

	"github.com/fairlead-io/fairlead/internal/testkit/leaks"
	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestMain(m *testing.M) {
	writer := goleak.IgnoreTopFunction("net/http.(*persistConn).writeLoop")
	reader := goleak.IgnoreAnyFunction("net/http.(*persistConn).readLoop")
	os.Exit(leaks.Run(m, writer, reader))
}

const clientSecret = "the-client's-secret"

// server is an issuer with one user, who consents to everything.
type server struct {
	*httptest.Server

	key *rsa.PrivateKey
	// claims overrides the claims of the next token.
	claims map[string]any
	// userInfo is the response of the UserInfo endpoint.
	userInfo map[string]any
	// asked counts the requests for keys. If down is set, every request fails.
	asked atomic.Int32
	down  atomic.Bool
	// given holds the authorization requests, by code.
	given url.Values
}

func newServer(t *testing.T) *server {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	s := &server{key: key}
	keys := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "one", Algorithm: oidc.RS256}}}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /authorize", s.authorize)
	mux.HandleFunc("POST /token", s.token)
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(map[string]any{
			"issuer": s.URL, "authorization_endpoint": s.URL + "/authorize", "token_endpoint": s.URL + "/token", "jwks_uri": s.URL + "/keys",
			"userinfo_endpoint":                     s.URL + "/me",
			"id_token_signing_alg_values_supported": []string{oidc.RS256},
		})
	})
	mux.HandleFunc("GET /me", func(w http.ResponseWriter, r *http.Request) {
		if s.userInfo == nil || r.Header.Get("Authorization") != "Bearer x" {
			http.Error(w, "denied", http.StatusUnauthorized)
			return
		}
		_ = json.NewEncoder(w).Encode(s.userInfo)
	})
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, r *http.Request) {
		s.asked.Add(1)
		keys.ServeHTTP(w, r)
	})
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.down.Load() {
			http.Error(w, "down", http.StatusBadGateway)
			return
		}
		mux.ServeHTTP(w, r)
	}))
	keys.SetIssuer(s.URL)
	t.Cleanup(s.Close)
	return s
}

func (s *server) authorize(w http.ResponseWriter, r *http.Request) {
	s.given = r.URL.Query()
	http.Redirect(w, r, s.given.Get("redirect_uri")+"?"+url.Values{"code": {"a-code"}, "state": {s.given.Get("state")}}.Encode(), http.StatusSeeOther)
}

// token verifies the client's secret, and that the client started this sign-in.
func (s *server) token(w http.ResponseWriter, r *http.Request) {
	id, secret, _ := r.BasicAuth()
	proof := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
	if given, _ := url.QueryUnescape(secret); id != "fairlead" || given != clientSecret || r.PostFormValue("code") != "a-code" ||
		base64.RawURLEncoding.EncodeToString(proof[:]) != s.given.Get("code_challenge") {
		http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]any{"access_token": "x", "token_type": "Bearer", "id_token": s.sign(map[string]any{"nonce": s.given.Get("nonce")})})
}

// sign returns a token for anna, who is on the night shift.
func (s *server) sign(claims map[string]any) string {
	all := map[string]any{
		"iss": s.URL, "aud": "fairlead", "sub": "17", "exp": time.Now().Add(time.Hour).Unix(),
		"email": "anna@example.com", "email_verified": true, "groups": []string{"staff", "night"},
	}
	for _, changes := range []map[string]any{claims, s.claims} {
		for name, value := range changes {
			all[name] = value
		}
	}
	data, err := json.Marshal(all)
	if err != nil {
		panic(err)
	}
	return oidctest.SignIDToken(s.key, "one", oidc.RS256, string(data))
}

func (s *server) people(t *testing.T) *Provider {
	t.Helper()
	return New(Config{
		Section: config.SignInSection{
			Issuer: s.URL, ClientID: "fairlead", ClientSecret: "${secret:login}",
			Roles: map[string]string{"staff": "viewer", "night": "operator", "chiefs": "admin"}, Groups: map[string]string{"night": "intake mail"},
		},
		Secret: func(_ context.Context, text string) (string, error) {
			if text != "${secret:login}" {
				return "", errors.New("another secret")
			}
			return clientSecret, nil
		},
		Log: testlog.New(t),
	})
}

func TestIssuerTokens(t *testing.T) {
	s := newServer(t)
	p := s.people(t)
	other, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		claims map[string]any
		want   string // in the error; empty if the token is accepted
	}{
		"as it should be":           {nil, ""},
		"wrong audience":            {map[string]any{"aud": "another-client"}, "audience"},
		"expired":                   {map[string]any{"exp": time.Now().Add(-time.Minute).Unix()}, "expired"},
		"wrong issuer":              {map[string]any{"iss": "https://elsewhere.example"}, "different provider"},
		"no role":                   {map[string]any{"groups": []string{"guests"}}, "has a role"},
		"own azp":                   {map[string]any{"aud": []string{"wiki", "fairlead"}, "azp": "fairlead"}, ""},
		"foreign azp":               {map[string]any{"aud": []string{"wiki", "fairlead"}, "azp": "wiki"}, "issued to the client"},
		"foreign azp, one audience": {map[string]any{"azp": "wiki"}, "issued to the client"},
		"two audiences, no azp":     {map[string]any{"aud": []string{"wiki", "fairlead"}}, "no azp"},
		"no subject":                {map[string]any{"sub": nil}, "no sub"},
		"no groups":                 {map[string]any{"groups": nil}, "has a role"},
	} {
		h, err := p.Holder(t.Context(), s.sign(tt.claims))
		if tt.want == "" && (err != nil || h.Name != "anna@example.com" || h.Role != api.RoleOperator || h.Scope.String() != "the groups intake, mail") {
			t.Errorf("%s: got %+v, %v", name, h, err)
		} else if tt.want != "" && (h != nil || err == nil || !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("%s: got %+v, %v, want an error with %q", name, h, err, tt.want)
		}
	}
	for _, key := range []string{"one", "of-tomorrow"} {
		forged := oidctest.SignIDToken(other, key, oidc.RS256, `{"iss":"`+s.URL+`","aud":"fairlead","sub":"1","groups":["chiefs"],"exp":9999999999}`)
		if h, err := p.Holder(t.Context(), forged); h != nil || err == nil {
			t.Errorf("signed by another key called %s: %+v", key, h)
		}
	}
	if h, err := p.Holder(t.Context(), "fairlead_ABC"); h != nil || err != nil {
		t.Errorf("a token of the cluster: %+v, %v", h, err)
	}
}

// Cached keys keep working while the issuer is down, and tokens with unknown keys do not cause
// repeated requests.
func TestIssuerOutage(t *testing.T) {
	s := newServer(t)
	s.down.Store(true)
	p := s.people(t)
	if _, err := p.Holder(t.Context(), s.sign(nil)); err == nil || !strings.Contains(err.Error(), "cannot reach the issuer") {
		t.Errorf("got %v", err)
	}
	s.down.Store(false)
	p = s.people(t)
	if _, err := p.Holder(t.Context(), s.sign(nil)); err != nil {
		t.Fatal(err)
	}
	for range 50 {
		if _, err := p.Holder(t.Context(), oidctest.SignIDToken(s.key, "unknown", oidc.RS256, "{}")); err == nil {
			t.Fatal("a token of an unknown key is accepted")
		}
	}
	if asked := s.asked.Load(); asked > 10 {
		t.Errorf("50 tokens of unknown keys caused %d requests to the issuer", asked)
	}
	s.down.Store(true)
	if _, err := p.Holder(t.Context(), s.sign(nil)); err != nil {
		t.Errorf("while the issuer is down: %v", err)
	}
}

// pages serves the sign-in pages, and the caller's name at /.
func pages(t *testing.T, p *Provider) string {
	t.Helper()
	mux := http.NewServeMux()
	for pattern, page := range p.Pages() {
		mux.HandleFunc(pattern, page)
	}
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) {
		if c, err := r.Cookie(api.TokenCookie); err == nil {
			if h, err := p.Holder(r.Context(), c.Value); err == nil && h != nil {
				_, _ = io.WriteString(w, h.Name+" "+h.Role)
			}
		}
	})
	mux.HandleFunc("GET "+api.SignInPath, func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.URL.Query().Get("why")) })
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	return s.URL
}

func read(t *testing.T, c *http.Client, address string) (string, *http.Response) {
	t.Helper()
	resp, err := c.Get(address)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(data), resp
}

func newBrowser(t *testing.T) *http.Client {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &http.Client{Jar: jar, Timeout: 30 * time.Second}
}

func TestBrowserSignIn(t *testing.T) {
	s := newServer(t)
	p := s.people(t)
	node := pages(t, p)
	b := newBrowser(t)
	page, resp := read(t, b, node+BeginPath)
	if !strings.Contains(page, `url=/"`) {
		t.Fatalf("got %q", page)
	}
	for _, c := range resp.Cookies() {
		if c.Name == api.TokenCookie && (!c.HttpOnly || c.SameSite != http.SameSiteStrictMode || c.MaxAge <= 0 || c.MaxAge > 24*3600) {
			t.Errorf("the session's cookie is %+v", c)
		}
	}
	if who, _ := read(t, b, node); who != "anna@example.com operator" {
		t.Errorf("signed in as %q", who)
	}
	// The callback works only once, and only in this browser.
	done := resp.Request.URL.String()
	for name, browser := range map[string]*http.Client{"the same browser": b, "another one": newBrowser(t)} {
		if why, _ := read(t, browser, done); why != WhyAgain {
			t.Errorf("%s replays the callback and gets %q", name, why)
		}
	}
	at, err := url.Parse(node)
	if err != nil {
		t.Fatal(err)
	}
	p.End(b.Jar.Cookies(at)[0].Value)
	if who, _ := read(t, b, node); who != "" {
		t.Errorf("after sign-out, got %q", who)
	}
}

func TestSignInDenials(t *testing.T) {
	s := newServer(t)
	node := pages(t, s.people(t))
	for name, tt := range map[string]struct {
		claims map[string]any
		why    string
	}{
		"wrong nonce":    {map[string]any{"nonce": "of-another-sign-in"}, WhyIssuer},
		"wrong audience": {map[string]any{"aud": "another-client"}, WhyIssuer},
		"no role":        {map[string]any{"groups": "guests"}, WhyNoRole},
		"too many groups": {map[string]any{
			"groups": "guests", "_claim_names": map[string]any{"groups": "src1"}, "_claim_sources": map[string]any{"src1": map[string]any{}},
		}, WhyTooManyGroups},
	} {
		s.claims = tt.claims
		b := newBrowser(t)
		if why, _ := read(t, b, node+BeginPath); why != tt.why {
			t.Errorf("%s: got %q, want %q", name, why, tt.why)
		}
		if who, _ := read(t, b, node); who != "" {
			t.Errorf("%s: signed in as %q", name, who)
		}
	}
}

func TestClaims(t *testing.T) {
	r := rules{claim: "realm_access.roles", roles: map[string]string{"a": "operator", "b": "operator", "c": "admin"}, groups: map[string]string{"a": "intake"}}
	for values, want := range map[string]string{"a": "operator of the groups intake", "a b": "operator of ", "a c": "admin of "} {
		list := []any{}
		for v := range strings.FieldsSeq(values) {
			list = append(list, v)
		}
		h, err := r.principal(map[string]any{"realm_access": map[string]any{"roles": list}, "sub": "1\x1b[2J", "preferred_username": "bo"})
		if err != nil || h.Role+" of "+h.Scope.String() != want || h.Name != "bo (1_[2J)" {
			t.Errorf("%s: got %+v, %v, want %s", values, h, err, want)
		}
	}
	if got := valuesAt(map[string]any{"https://x.example/roles": "a"}, "https://x.example/roles"); len(got) != 1 {
		t.Errorf("a claim with dots: %v", got)
	}
}

func TestMissingClaimComesFromUserInfo(t *testing.T) {
	s := newServer(t)
	s.claims = map[string]any{"groups": nil}
	node := pages(t, s.people(t))
	for name, tt := range map[string]struct {
		userInfo map[string]any
		want     string
	}{
		"groups":           {map[string]any{"sub": "17", "groups": []string{"chiefs"}}, "anna@example.com admin"},
		"unverified email": {map[string]any{"sub": "17", "groups": "staff", "email": "bob@example.com"}, "17 viewer"},
		"another user":     {map[string]any{"sub": "18", "groups": "chiefs"}, ""},
		"no groups":        {map[string]any{"sub": "17"}, ""},
		"failure":          {nil, ""},
	} {
		s.userInfo = tt.userInfo
		b := newBrowser(t)
		read(t, b, node+BeginPath)
		if who, _ := read(t, b, node); who != tt.want {
			t.Errorf("%s: signed in as %q, want %q", name, who, tt.want)
		}
	}
}
