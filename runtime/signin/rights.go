package signin

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"unicode"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// rules say what the values of a claim are good for.
type rules struct {
	claim string
	// roles and groups have the claim's values as keys; groups are those that operators answer for.
	roles  map[string]string
	groups map[string]string
}

var errNoRole = errors.New("none of your groups has a role here: ask for one under sign_in.roles")

// holder returns somebody with the highest role of all values. An operator answers for the groups of
// all values that make operators.
func (r rules) holder(claims map[string]any) (*api.Holder, error) {
	h := &api.Holder{Name: nameIn(claims)}
	limited := true
	for _, value := range valuesAt(claims, r.claim) {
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
	if h.Role == "" {
		return nil, errNoRole
	}
	if !limited || h.Role != api.RoleOperator {
		h.Groups = nil
	}
	return h, nil
}

// valuesAt returns the texts of a claim, which may lie in another one: a.b is b in a, unless there
// is a claim a.b.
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

// maxName bounds the names of people, in characters.
const maxName = 100

// nameIn is how events call somebody: by the mail address if the issuer has checked it, else by the
// name that the issuer never gives to another person.
func nameIn(claims map[string]any) string {
	text := func(claim string) string { s, _ := claims[claim].(string); return s }
	email := text("email")
	if checked, _ := claims["email_verified"].(bool); !checked {
		email = ""
	}
	name := cmp.Or(email, text("sub"))
	if called := text("preferred_username"); email == "" && called != "" {
		name = called + " (" + name + ")"
	}
	name = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return '_'
		}
		return r
	}, name)
	if letters := []rune(name); len(letters) > maxName {
		name = string(letters[:maxName])
	}
	return name
}
