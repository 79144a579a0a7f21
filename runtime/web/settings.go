package web

import (
	"context"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

type settingsView struct {
	*api.ClusterSettings

	Rows []row[api.Setting]
	// Notifies is true if the alerts have a destination that can be tested.
	Notifies bool
	// RotationWarning names the clients that need a new CA. It is empty if the CA cannot be rotated.
	RotationWarning string
}

// MinPassphrase returns the minimum length of a backup's passphrase.
func (settingsView) MinPassphrase() int { return apitypes.MinPassphrase }

// authorityHolder is a backend that may have the built-in CA.
type authorityHolder interface{ HasAuthority() bool }

func settingsPage(r *request) (string, any, error) {
	s, err := required(r, api.ClusterSetter.ClusterSettings)
	if err != nil {
		return "", nil, err
	}
	v := settingsView{ClusterSettings: s}
	for i, value := range s.Values {
		v.Rows = append(v.Rows, row[api.Setting]{Of: &s.Values[i]})
		v.Notifies = v.Notifies || value.Key == "notify.url" || value.Key == "notify.smtp"
		if r.may.Admin && value.Source == api.SourceCluster {
			v.Rows[i].Actions = r.unsetActions(value.Key)
		}
	}
	if holder, ok := r.backend.(authorityHolder); ok && r.may.Admin && holder.HasAuthority() {
		v.RotationWarning = rotationWarning(extra(r, api.TokenStore.Tokens))
	}
	return "Settings", v, nil
}

// unsetActions offers to unset a key, or its whole section if the other keys need this one.
func (r *request) unsetActions(key string) []action {
	section, _, _ := strings.Cut(key, ".")
	for _, choice := range []struct{ label, name string }{{"Unset", key}, {"Unset all of " + section, section}} {
		result := extra(r, func(b api.SettingsEditor, ctx context.Context) (*api.ClusterSettings, error) {
			return b.EditSettings(ctx, api.SettingsEdit{Unset: []string{choice.name}, DryRun: true})
		})
		if result == nil || slices.ContainsFunc(result.Values, func(s api.Setting) bool { return s.Key == key && s.Source == api.SourceCluster }) {
			continue
		}
		unset := command(choice.label, "editSettings").with(api.SettingsEdit{Unset: []string{choice.name}})
		unset.Preview = true
		return []action{unset.asking("Unset %s?", choice.name)}
	}
	return nil
}

func rotationWarning(tokens []api.Token) string {
	text := "Clients that verify the nodes cannot open new connections until they have the new CA from `fairlead cluster ca`."
	queues, others := api.CAClients(tokens)
	if len(queues) > 0 {
		text += " Queue applications: " + strings.Join(queues, ", ") + "."
	}
	if len(others) > 0 {
		text += " API clients, if they use HTTPS without listen.http_cert: " + strings.Join(others, ", ") + "."
	}
	return text
}
