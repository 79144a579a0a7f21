package mail

import (
	"context"
	"strings"

	"github.com/emersion/go-sasl"

	"github.com/fairlead-io/fairlead/internal/lib/maillogin"
	"github.com/fairlead-io/fairlead/sdk"
)

// Values of the auth property that all protocols support.
const (
	AuthAuto        = "auto"
	AuthPlain       = "plain"
	AuthLogin       = "login"
	AuthXOAuth2     = "xoauth2"
	AuthOAuthBearer = "oauthbearer"
)

// AuthProblems validates the auth property. others lists additional protocol-specific values.
func (s Server) AuthProblems(auth string, others ...string) []error {
	errs := []error{OneOf("auth", auth, append([]string{AuthAuto, AuthPlain, AuthLogin, AuthXOAuth2, AuthOAuthBearer}, others...)...)}
	if needs := auth == AuthXOAuth2 || auth == AuthOAuthBearer; auth != AuthAuto && needs != s.UsesToken() {
		want := "auth: xoauth2, oauthbearer or auto"
		if needs {
			want = "token_file, token_command or token_url"
		}
		errs = append(errs, sdk.PropertyErrorf("auth", "%s does not match the configured credentials; set %s", auth, want))
	}
	return errs
}

// Mechanism chooses a SASL mechanism for auth from those that the server offers. It returns ""
// if the protocol's own login command should be used.
func (s Server) Mechanism(auth string, offers func(mechanism string) bool) string {
	if auth != AuthAuto && auth != "" {
		return strings.ToUpper(auth)
	}
	return maillogin.Mechanism(s.UsesToken(), offers)
}

// SASL returns the client for a mechanism, fetching an access token if necessary.
func (s Server) SASL(ctx context.Context, mechanism string) (sasl.Client, error) {
	if mechanism == "PLAIN" || mechanism == "LOGIN" {
		return maillogin.SASL(mechanism, s.User, s.Password.Reveal())
	}
	token, err := s.AccessToken(ctx)
	if err != nil {
		return nil, err
	}
	return maillogin.SASL(mechanism, s.User, token)
}
