package web

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
	"github.com/fairlead-io/fairlead/runtime/signin"
)

const (
	// maxForm is the size limit of the sign-in form.
	maxForm = 4 << 10
	// signOutPath receives the sign-out form.
	signOutPath = api.SignInPath + "/end"
	// whyInvalid is the reason after a sign-in with an unknown token.
	whyInvalid = "invalid"
	// whyQueueToken is the reason after a sign-in with the token of a queue application.
	whyQueueToken = "queue-token"
)

// signInProblems explains why the user is back on the sign-in page.
var signInProblems = map[string]string{
	signin.WhyIssuer:        "The identity provider is unreachable or rejected the sign-in. Try again, or use a token. See the node's log for details.",
	signin.WhyAgain:         "The sign-in expired or was started in another window. Sign in again.",
	signin.WhyNoRole:        "Your account has no role in this cluster. Ask an administrator for one.",
	signin.WhyTooManyGroups: "You are in more groups than your sign-in provider reports. Ask an administrator to use app roles instead.",
	signin.WhyInsecure:      "This connection is not encrypted, so your session could be stolen. Use an https:// address.",
	whyInvalid:              "This token is not valid. It may have expired or been revoked.",
	whyQueueToken:           "This token has the role application, so it only connects to queues. Use a token with another role.",
	"token":                 "Your session has ended, or its token is no longer valid.",
}

// signInForm is the content of the sign-in page.
type signInForm struct {
	// Issuer is the identity provider's host, if any. Begin is the path that starts a sign-in
	// there.
	Issuer, Begin string
	Reason        string
}

func (p *pages) signIn(w http.ResponseWriter, r *http.Request) {
	why := r.URL.Query().Get("why")
	if c, err := r.Cookie(api.TokenCookie); err == nil && c.Value != "" && why == "" && !api.IsSignedIn(r, c.Value) {
		why = "token" // the cookie was rejected
	}
	form := signInForm{Reason: signInProblems[why]}
	if p.provider != nil {
		form.Issuer, form.Begin = p.provider.Issuer(), signin.BeginPath
	}
	p.write(w, "signin", http.StatusOK, view{Title: "Sign in", Page: form, zone: time.UTC})
}

// signedIn exchanges the token for a session. The token never goes into the cookie, because
// browsers send cookies to every port of a host.
func (p *pages) signedIn(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxForm)
	session, err := api.BeginSession(r, strings.TrimSpace(r.PostFormValue("token")))
	if err != nil {
		why := whyInvalid
		if errors.Is(err, api.ErrQueueToken) {
			why = whyQueueToken
		} else if refusal, ok := errors.AsType[*api.Problem](err); ok && refusal.Status == http.StatusForbidden {
			why = signin.WhyInsecure
		}
		p.log.Warn("sign-in refused", "from", r.RemoteAddr, "error", err)
		audit.Note(r.Context(), audit.Event{Kind: audit.SignInRefused, Text: "web console, with a token"})
		http.Redirect(w, r, api.SignInPath+"?why="+why, http.StatusSeeOther)
		return
	}
	p.endSession(r)
	setSessionCookie(w, r, session, 0)
	api.NoteKeyHolder(w, r)
	http.Redirect(w, r, api.LandingPage(r, session), http.StatusSeeOther)
}

// signOut ends the session and deletes its cookie.
func (p *pages) signOut(w http.ResponseWriter, r *http.Request) {
	p.endSession(r)
	setSessionCookie(w, r, "", -1)
	http.Redirect(w, r, api.SignInPath, http.StatusSeeOther)
}

func (p *pages) endSession(r *http.Request) {
	c, err := r.Cookie(api.TokenCookie)
	if err != nil {
		return
	}
	api.EndSession(r, c.Value)
	if p.provider != nil {
		p.provider.End(c.Value)
	}
}

func setSessionCookie(w http.ResponseWriter, r *http.Request, session string, maxAge int) {
	http.SetCookie(w, &http.Cookie{
		Name: api.TokenCookie, Value: session, Path: "/", MaxAge: maxAge,
		HttpOnly: true, SameSite: http.SameSiteStrictMode, Secure: r.TLS != nil,
	})
}
