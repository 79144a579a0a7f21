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
		if s.Settable {
			v.Settable = append(v.Settable, s.Name)
		}
		if !s.Unset {
			v.Existing = append(v.Existing, s.Name)
		}
	}
	v.list = listOf(r, all, func(s *api.Secret) (out row[api.Secret]) {
		if out.Of = s; r.may.Admin && len(s.UsedBy) == 0 {
			out.Actions = []action{command("Delete", "removeSecret", s.Name).dangerous().asking("Delete secret %s? Its value cannot be recovered.", s.Name)}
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

type settingsView struct {
	*api.ClusterSettings

	Rows []row[api.Setting]
}

func settingsPage(r *request) (string, any, error) {
	s, err := required(r, api.ClusterSetter.ClusterSettings)
	if err != nil {
		return "", nil, err
	}
	v := settingsView{ClusterSettings: s}
	for i, value := range s.Values {
		v.Rows = append(v.Rows, row[api.Setting]{Of: &s.Values[i]})
		if r.may.Admin && value.Source == api.SourceCluster {
			unset := command("Unset", "editSettings").with(api.SettingsEdit{Unset: []string{value.Key}})
			v.Rows[i].Actions = []action{unset.asking("Unset %s? Each node then uses the value in its node file.", value.Key)}
		}
	}
	return "Settings", v, nil
}
