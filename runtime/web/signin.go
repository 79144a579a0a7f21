package web

import (
	"errors"
	"net/http"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/signin"
)

const (
	// maxForm bounds the form with a token.
	maxForm = 4 << 10
	// signOutPath takes the form that ends a session.
	signOutPath = api.SignInPath + "/end"
	// whyInvalid is the reason after a sign-in with an unknown token.
	whyInvalid = "invalid"
)

// reasons are why somebody is back at the page for signing in.
var reasons = map[string]string{
	signin.WhyIssuer:   "The sign-in server does not answer, or has refused. Try again, or use a token. The node's log says more.",
	signin.WhyAgain:    "That took too long, or began in another window. Sign in again.",
	signin.WhyNoRole:   "You are known, and have no role here. Ask an administrator of this cluster for one.",
	signin.WhyInsecure: "This address is not encrypted, and others could use your session. Open it with https://.",
	whyInvalid:         "This token is not valid. It may have expired or been removed.",
	"token":            "Your session has ended, or the token is not valid any more.",
}

// signInForm is what the page for signing in shows.
type signInForm struct {
	// Issuer is where people can sign in instead, and Begin the page that leads there.
	Issuer, Begin string
	Reason        string
}

func (p *pages) signIn(w http.ResponseWriter, r *http.Request) {
	why := r.URL.Query().Get("why")
	if c, err := r.Cookie(api.TokenCookie); err == nil && c.Value != "" && why == "" {
		why = "token" // it has led here
	}
	form := signInForm{Reason: reasons[why]}
	if p.people != nil {
		form.Issuer, form.Begin = p.people.Issuer(), signin.BeginPath
	}
	p.show(w, r, "signin", view{Title: "Sign in", Content: form}, nil)
}

// signedIn exchanges the token for a session. The token never goes into the cookie, because
// browsers send cookies to every port of a host.
func (p *pages) signedIn(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxForm)
	session, err := api.BeginSession(r, strings.TrimSpace(r.PostFormValue("token")))
	if err != nil {
		why := whyInvalid
		if refusal := (*api.Problem)(nil); errors.As(err, &refusal) && refusal.Status == http.StatusForbidden {
			why = signin.WhyInsecure
		}
		p.log.Warn("sign-in refused", "from", r.RemoteAddr, "error", err)
		http.Redirect(w, r, api.SignInPath+"?why="+why, http.StatusSeeOther)
		return
	}
	p.endSession(r)
	setSessionCookie(w, r, session, 0)
	http.Redirect(w, r, "/", http.StatusSeeOther)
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
	if p.people != nil {
		p.people.End(c.Value)
	}
}

func setSessionCookie(w http.ResponseWriter, r *http.Request, session string, maxAge int) {
	http.SetCookie(w, &http.Cookie{
		Name: api.TokenCookie, Value: session, Path: "/", MaxAge: maxAge,
		HttpOnly: true, SameSite: http.SameSiteStrictMode, Secure: r.TLS != nil,
	})
}
