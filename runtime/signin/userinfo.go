package signin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// signedIn returns the principal of a browser's sign-in. Its errors are for the log.
func (p *Provider) signedIn(ctx context.Context, issuer *oidc.Provider, id *oidc.IDToken, access *oauth2.Token) (*api.Principal, error) {
	var claims map[string]any
	if err := id.Claims(&claims); err != nil {
		return nil, err
	}
	// An issuer may return the claims of a scope only from UserInfo (OpenID Connect Core, section 5.4).
	if len(valuesAt(claims, p.rules.claim)) == 0 && issuer.UserInfoEndpoint() != "" {
		more, err := userInfo(p.issuer.withClient(ctx, nil), issuer, id.Subject, access)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", p.rules.describe(claims), err)
		}
		if more["email"] != nil {
			delete(claims, "email_verified") // it vouches only for the ID token's address
		} else {
			delete(more, "email_verified")
		}
		maps.Copy(claims, more)
	}
	h, err := p.rules.principal(claims)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.rules.describe(claims), err)
	}
	return h, nil
}

func userInfo(ctx context.Context, issuer *oidc.Provider, subject string, access *oauth2.Token) (claims map[string]any, err error) {
	info, err := issuer.UserInfo(ctx, oauth2.StaticTokenSource(access))
	if err != nil {
		// The error contains the response, which may quote the token.
		return nil, fmt.Errorf("the UserInfo request failed: %.300s", strings.ReplaceAll(err.Error(), access.AccessToken, "***"))
	}
	if info.Subject != subject { // section 5.3.2
		return nil, errors.New("the UserInfo response is for another user than the ID token")
	}
	err = info.Claims(&claims)
	return claims, err
}

// describe names a user and the claims that arrived, without the values of the claims.
func (r rules) describe(claims map[string]any) string {
	names := strings.Join(slices.Sorted(maps.Keys(claims)), ", ")
	values := humanize.Plural(len(valuesAt(claims, r.claim)), "value")
	return fmt.Sprintf("user %s has %s in claim %s (received claims: %.500s)", displayName(claims), values, r.claim, names)
}
