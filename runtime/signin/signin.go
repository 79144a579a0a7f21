package signin

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"html"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
	"github.com/fairlead-io/fairlead/runtime/internal/sessions"
)

// Config configures a Provider.
type Config struct {
	Section config.SignInSection
	// Secret resolves the references in the section's secret.
	Secret func(ctx context.Context, text string) (string, error)
	Log    *slog.Logger
}

// Provider signs users in through an OpenID Connect issuer. Create it with New. It is safe for
// concurrent use.
type Provider struct {
	cfg      Config
	issuer   issuer
	rules    rules
	sessions sessions.Store[*api.Principal]
}

var _ api.Authenticator = (*Provider)(nil)

// New returns a Provider. It does not contact the issuer yet.
func New(c Config) *Provider {
	s := &c.Section
	if s.Claim == "" {
		s.Claim = "groups"
	}
	if len(s.Scopes) == 0 {
		s.Scopes = []string{"profile", "email"}
	}
	return &Provider{
		cfg: c, issuer: issuer{url: s.Issuer, clientID: s.ClientID, transport: issuerTransport{&c}},
		rules: rules{claim: s.Claim, roles: s.Roles, groups: s.Groups, applications: s.Applications},
	}
}

// Holder implements api.Authenticator for browser sessions and the issuer's ID tokens.
func (p *Provider) Holder(ctx context.Context, secret string) (*api.Principal, error) {
	if h, ok := p.sessions.Lookup(secret, time.Now()); ok {
		return h, nil
	} else if sessions.IsID(secret) {
		return nil, sessions.ErrEnded
	}
	if strings.Count(secret, ".") != 2 { // a JSON Web Token has three parts
		return nil, nil //nolint:nilnil // required by api.Authenticator
	}
	token, err := p.issuer.verify(ctx, secret)
	if err != nil {
		return nil, err
	}
	var claims map[string]any
	if err := token.Claims(&claims); err != nil {
		return nil, err
	}
	return p.rules.principal(claims)
}

// Paths of the pages. The issuer sends browsers back to donePath.
const (
	BeginPath = api.SignInPath + "/begin"
	donePath  = api.SignInPath + "/done"
)

// Pages returns the handlers for browser sign-in, keyed by [http.ServeMux] pattern.
func (p *Provider) Pages() map[string]http.HandlerFunc {
	return map[string]http.HandlerFunc{"GET " + BeginPath: p.begin, "GET " + donePath: p.done}
}

// Reasons for redirecting back to the sign-in page, passed as ?why=.
const (
	WhyIssuer        = "issuer"   // the issuer is unreachable or rejected the request
	WhyAgain         = "again"    // the attempt expired or was started in another browser
	WhyNoRole        = "role"     // the user is authenticated but has no role
	WhyTooManyGroups = "groups"   // the issuer has left the user's groups out of the token
	WhyInsecure      = "insecure" // the connection is not encrypted
)

const (
	// attemptCookie binds the issuer's callback to the browser that started the sign-in.
	attemptCookie = "fairlead_attempt"
	attemptLasts  = 10 * time.Minute
)

// attempt is a sign-in in progress. It is stored only in the browser.
type attempt struct{ state, nonce, verifier string }

func (p *Provider) begin(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(p.address(r), "http://") && !fromLoopback(r) {
		back(w, r, WhyInsecure)
		return
	}
	known, err := p.issuer.metadata(r.Context())
	if err != nil {
		p.cfg.Log.Warn("cannot start sign-in", "error", err)
		back(w, r, WhyIssuer)
		return
	}
	a := attempt{rand.Text(), rand.Text(), oauth2.GenerateVerifier()}
	// Use SameSite=Lax, so that the browser sends the cookie when the issuer redirects back.
	p.setCookie(w, r, http.Cookie{ //nolint:gosec // setCookie adds HttpOnly and Secure
		Name: attemptCookie, Value: a.state + "." + a.nonce + "." + a.verifier, Path: api.SignInPath,
		MaxAge: int(attemptLasts.Seconds()), SameSite: http.SameSiteLaxMode,
	})
	to := p.oauth(r, known, "").AuthCodeURL(a.state, oidc.Nonce(a.nonce), oauth2.S256ChallengeOption(a.verifier))
	http.Redirect(w, r, to, http.StatusSeeOther) //nolint:gosec // to the issuer of the node file
}

func (p *Provider) done(w http.ResponseWriter, r *http.Request) {
	a, ok := attemptOf(r)
	p.setCookie(w, r, http.Cookie{Name: attemptCookie, Path: api.SignInPath, MaxAge: -1, SameSite: http.SameSiteLaxMode}) //nolint:gosec // setCookie adds HttpOnly and Secure
	if !ok || subtle.ConstantTimeCompare([]byte(a.state), []byte(r.URL.Query().Get("state"))) != 1 {
		back(w, r, WhyAgain)
		return
	}
	h, err := p.redeem(r, a)
	if err != nil {
		p.cfg.Log.Warn("sign-in failed", "from", r.RemoteAddr, "error", err)
		why := WhyIssuer
		if errors.Is(err, errNoRole) {
			why = WhyNoRole
		} else if errors.Is(err, errTooManyGroups) {
			why = WhyTooManyGroups
		}
		audit.Note(r.Context(), audit.Event{Kind: audit.SignInRefused, Text: "web console, through " + p.Issuer()})
		back(w, r, why)
		return
	}
	audit.Note(r.Context(), audit.SignIn(h.Name, h.Role, h.Applications))
	session := p.sessions.Begin(h, time.Now())
	p.setCookie(w, r, http.Cookie{ //nolint:gosec // setCookie adds HttpOnly and Secure
		Name: api.TokenCookie, Value: session, Path: "/",
		MaxAge: int(sessions.Lifetime.Seconds()), SameSite: http.SameSiteStrictMode,
	})
	api.NoteKeyHolder(w, r)
	// An HTTP redirect would still count as cross-site, and browsers would withhold the cookie.
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'")
	_, _ = fmt.Fprintf(w, `<!doctype html><meta http-equiv="refresh" content="0; url=%s"><title>Signed in</title><a href="%[1]s">Continue</a>`, html.EscapeString(api.LandingPage(r, session)))
}

func attemptOf(r *http.Request) (a attempt, ok bool) {
	c, err := r.Cookie(attemptCookie)
	if err != nil {
		return a, false
	}
	parts := strings.Split(c.Value, ".")
	if len(parts) != 3 || parts[0] == "" || parts[1] == "" {
		return a, false
	}
	return attempt{parts[0], parts[1], parts[2]}, true
}

// redeem exchanges the authorization code for an ID token and returns its principal.
func (p *Provider) redeem(r *http.Request, a attempt) (*api.Principal, error) {
	q := r.URL.Query()
	if refusal := q.Get("error"); refusal != "" {
		return nil, fmt.Errorf("the issuer rejected the sign-in: %.100s %.200s", refusal, q.Get("error_description"))
	}
	known, err := p.issuer.metadata(r.Context())
	if err != nil {
		return nil, err
	}
	secret := ""
	if given := p.cfg.Section.ClientSecret.Reveal(); given != "" {
		if secret, err = p.cfg.Secret(r.Context(), given); err != nil {
			return nil, err
		}
	}
	token, err := p.oauth(r, known, secret).Exchange(p.issuer.withClient(r.Context(), nil), q.Get("code"), oauth2.VerifierOption(a.verifier))
	if err != nil {
		return nil, err
	}
	text, _ := token.Extra("id_token").(string)
	id, err := p.issuer.verify(r.Context(), text)
	if err != nil {
		return nil, err
	}
	if subtle.ConstantTimeCompare([]byte(id.Nonce), []byte(a.nonce)) != 1 {
		return nil, errors.New("the ID token's nonce does not match this sign-in")
	}
	return p.signedIn(r.Context(), known.provider, id, token)
}

func (p *Provider) oauth(r *http.Request, k *issuerMetadata, secret string) *oauth2.Config {
	endpoint := k.endpoint
	if secret == "" {
		endpoint.AuthStyle = oauth2.AuthStyleInParams // a public client sends only its ID
	}
	return &oauth2.Config{
		ClientID: p.cfg.Section.ClientID, ClientSecret: secret, Endpoint: endpoint,
		RedirectURL: p.address(r) + donePath, Scopes: append([]string{oidc.ScopeOpenID}, p.cfg.Section.Scopes...),
	}
}

// address returns the URL at which the browser reaches this node.
func (p *Provider) address(r *http.Request) string {
	if given := p.cfg.Section.Address; given != "" {
		return strings.TrimSuffix(given, "/")
	}
	if r.TLS != nil {
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

// setCookie sets a cookie. The caller chooses SameSite; a page without TLS cannot have a Secure cookie.
func (p *Provider) setCookie(w http.ResponseWriter, r *http.Request, c http.Cookie) { //nolint:gosec // see above
	c.HttpOnly, c.Secure = true, strings.HasPrefix(p.address(r), "https://")
	http.SetCookie(w, &c)
}

// fromLoopback reports whether a request comes from this machine.
func fromLoopback(r *http.Request) bool {
	at, err := netip.ParseAddrPort(r.RemoteAddr)
	return err == nil && at.Addr().Unmap().IsLoopback()
}

// Issuer returns the issuer's host name, for display on the sign-in page.
func (p *Provider) Issuer() string {
	u, err := url.Parse(p.cfg.Section.Issuer)
	if err != nil {
		return p.cfg.Section.Issuer
	}
	return u.Host
}

// End ends the session with the given secret, if there is one.
func (p *Provider) End(secret string) { p.sessions.End(secret) }

func back(w http.ResponseWriter, r *http.Request, why string) {
	http.Redirect(w, r, api.SignInPath+"?why="+why, http.StatusSeeOther)
}
