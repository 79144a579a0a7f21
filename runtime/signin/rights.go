package signin

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// rules map the values of a claim to rights.
type rules struct {
	claim string
	// roles and groups are keyed by claim value. groups holds the host groups that an operator
	// is limited to.
	roles  map[string]string
	groups map[string]string
	// applications holds the rights in applications, by claim value.
	applications map[string]string
}

var errNoRole = errors.New("none of your groups has a role in this cluster: ask an administrator to add one to sign_in.roles or sign_in.applications")

// errTooManyGroups is for a token that only refers to its groups, as Entra ID's do above 200.
var errTooManyGroups = errors.New("you are in more groups than the provider lists in a token: ask an administrator to assign app roles, and to set sign_in.claim to roles")

// principal returns a principal with the highest role that any claim value grants. An operator's
// scope is the union of the groups of all values that grant the operator role.
func (r rules) principal(claims map[string]any) (*api.Principal, error) {
	h := &api.Principal{Name: displayName(claims)}
	limited := true
	for _, value := range valuesAt(claims, r.claim) {
		h.Applications = append(h.Applications, strings.Fields(r.applications[value])...)
		role := r.roles[value]
		if slices.Index(api.Roles, role) > slices.Index(api.Roles, h.Role) {
			h.Role = role
		}
		if role == api.RoleOperator {
			groups := strings.Fields(r.groups[value])
			limited = limited && len(groups) > 0
			h.Groups = append(h.Groups, groups...)
		}
	}
	if len(h.Applications) > 0 {
		h.Role = cmp.Or(h.Role, api.RoleLimited)
	}
	if h.Role == "" && len(valuesAt(claims, "_claim_names."+r.claim)) > 0 {
		return nil, errTooManyGroups
	}
	if h.Role == "" {
		return nil, errNoRole
	}
	if !limited || h.Role != api.RoleOperator {
		h.Groups = nil
	}
	return h, nil
}

// valuesAt returns the string values of a claim, which may be nested: a.b refers to b inside a,
// unless a claim is literally named a.b.
func valuesAt(claims map[string]any, path string) []string {
	found, ok := claims[path]
	for !ok {
		first, rest, _ := strings.Cut(path, ".")
		inner, nested := claims[first].(map[string]any)
		if !nested {
			return nil
		}
		claims = inner
		path = rest
		found, ok = claims[path]
	}
	switch found := found.(type) {
	case string:
		return []string{found}
	case []any:
		var values []string
		for _, v := range found {
			if text, ok := v.(string); ok {
				values = append(values, text)
			}
		}
		return values
	}
	return nil
}

// maxName is the maximum length of a user's name, in characters.
const maxName = 100

// displayName returns the user's name for events: the email address if the issuer has verified
// it, otherwise the subject, which the issuer never reassigns.
func displayName(claims map[string]any) string {
	text := func(claim string) string { s, _ := claims[claim].(string); return s }
	email := text("email")
	if checked, _ := claims["email_verified"].(bool); !checked {
		email = ""
	}
	name := cmp.Or(email, text("sub"))
	if called := text("preferred_username"); email == "" && called != "" {
		name = called + " (" + name + ")"
	}
	name = plaintext.Printable(name, '_')
	if letters := []rune(name); len(letters) > maxName {
		name = string(letters[:maxName])
	}
	return name
}
