package web

import (
	"github.com/fairlead-io/fairlead/runtime/api"
)

type secretsView struct {
	list[api.Secret]

	// Settable has the names that a user who is not an admin may set.
	Settable []string
	// Existing has the names of the secrets that have a value.
	Existing []string
}

func secretsPage(r *request) (string, any, error) {
	all, err := required(r, api.SecretStore.Secrets)
	var v secretsView
	for _, s := range all {
		if s.Settable && r.status.Cluster.Quorum && !r.may.Keyless {
			v.Settable = append(v.Settable, s.Name)
		}
		if !s.Unset {
			v.Existing = append(v.Existing, s.Name)
		}
	}
	v.list = listOf(r, all, func(s *api.Secret) (out row[api.Secret]) {
		if out.Of = s; r.may.Admin && len(s.UsedBy) == 0 {
			need := "A draft that is not deployed yet may need it."
			if versions := s.NeededForRollback(); versions != "" {
				need = "You then cannot roll back to " + versions + "."
			}
			out.Actions = []action{command("Delete", "removeSecret", s.Name).dangerous().asking("Delete secret %s? %s Its value cannot be recovered.", s.Name, need)}
		}
		return out
	}, func(s *api.Secret) []string { return append([]string{s.Name}, s.UsedBy...) })
	return "Secrets", v, err
}

func tokensPage(r *request) (string, any, error) {
	all, err := required(r, api.TokenStore.Tokens)
	return "Tokens", listOf(r, all, func(t *api.Token) (out row[api.Token]) {
		if out.Of = t; r.may.Admin {
			out.Actions = []action{command("Revoke", "revokeToken", t.Name).dangerous().asking("Revoke token %s? Anything that uses it loses access immediately.", t.Name)}
		}
		return out
	}, func(t *api.Token) []string { return []string{t.Name, t.Role} }), err
}
