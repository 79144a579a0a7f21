package access

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func teamClient(t *testing.T, n *cluster.Node, name string, rights ...string) *api.Client {
	t.Helper()
	token, err := client(t, n).MakeToken(t.Context(), name, api.TokenRequest{Role: api.RoleLimited, Applications: rights})
	check(t, err)
	file, err := config.LoadNode(filepath.Join(n.Dir, "node.yaml"))
	check(t, err)
	remote, err := api.Dial("http://" + file.Listen.HTTP)
	check(t, err)
	t.Cleanup(remote.Close)
	remote.Token = token.Secret
	return remote
}

func refused(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

// teamsSetOnlyGrantedSecrets has the team of orders set secrets, some of which payroll uses.
func teamsSetOnlyGrantedSecrets(t *testing.T, n *cluster.Node, cli testcluster.CLI) {
	admin, ctx := client(t, n), t.Context()
	grant := func(application string, grants ...string) error {
		_, err := admin.EditGrants(ctx, application, apitypes.GrantsEdit{Add: grants})
		return err
	}
	cli.AwaitSuccess("cluster", "set", "listen.http_access=token")
	team := teamClient(t, n, "team", "orders:deploy")
	check(t, grant("orders", "secret:*"))
	refused(t, team.SetSecret(ctx, "bank", marker), "fairlead grant add orders set-secret:bank")
	cli.Run("grant", "revoke", "orders", "secret:*")
	refused(t, grant("orders", "set-secret:*"), "without *")
	refused(t, grant("orders", "set-secret:bank-*"), "without *")

	cli.AwaitSuccess("grant", "add", "orders", "set-secret:bank", "set-secret:new", "set-secret:shared", "set-secret:hook", "set-secret:folder")
	check(t, team.SetSecret(ctx, "bank", marker))
	operator := teamClient(t, n, "operator", "orders:operate", "other:deploy")
	refused(t, operator.SetSecret(ctx, "bank", marker), "not allowed")
	refused(t, team.RemoveSecret(ctx, "bank"), "role admin")
	_, err := team.ExportSecrets(ctx, "passphrase")
	refused(t, err, "role admin")

	// A value must not decide what a grant allows, whichever grant comes first.
	refused(t, grant("orders", "server:${secret:bank}"), "could set secret bank")
	check(t, grant("other", "directory:${secret:root}"))
	refused(t, grant("orders", "set-secret:root"), "could set secret root")

	hook := httptest.NewServer(http.NotFoundHandler())
	defer hook.Close()
	for name, value := range map[string]string{"shared": "a.txt", "folder": t.TempDir(), "hook": hook.URL, "payroll-key": marker} {
		check(t, admin.SetSecret(ctx, name, value))
	}
	cli.Run("cluster", "set", "notify.url=${secret:hook}")
	_, err = admin.Deploy(ctx, api.DeployRequest{Name: "a.yaml", Source: `application: payroll
send_ports: {out: {adapter: file, endpoint: {directory: "${secret:folder}", name: "${secret:shared}"}}}`})
	check(t, err)
	check(t, grant("payroll", "set-secret:folder"))
	reasons := cli.Run("grant", "list", "orders")
	for name, reason := range map[string]string{"shared": "application payroll uses it", "hook": "the setting notify.", "folder": "it selects the directory"} {
		refused(t, team.SetSecret(ctx, name, marker), name+"; ask an admin, who can see the reason")
		if !strings.Contains(reasons, name+", because "+reason) {
			t.Errorf("grant list does not explain %s:\n%s", name, reasons)
		}
	}
	checkTeamsView(t, team)
	check(t, grant("payroll", "set-secret:shared"))
	check(t, team.SetSecret(ctx, "shared", "b.txt"))

	cli.Run("grant", "revoke", "orders", "set-secret:bank")
	refused(t, team.SetSecret(ctx, "bank", marker), "not allowed")
	events, err := admin.Events(ctx, 0)
	check(t, err)
	events = slices.DeleteFunc(events, func(e api.Event) bool { return !strings.HasPrefix(e.By, "token team ") })
	if len(events) != 2 || events[0].Kind != "secret-set" || events[0].Application != "orders" {
		t.Errorf("the team caused %+v, want two secret-set events of orders", events)
	}
}

func checkTeamsView(t *testing.T, team *api.Client) {
	t.Helper()
	for path, want := range map[string]string{
		"/v1/secrets":                    `"settable":true,"unset":true`,
		"/v1/applications/orders/grants": "set-secret:new",
		"/v1/events":                     "secret-set",
		"/secrets":                       "<option>bank</option><option>new</option></select>",
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, team.Address()+path, nil)
		check(t, err)
		request.Header.Set("Authorization", "Bearer "+team.Token)
		response, err := http.DefaultClient.Do(request)
		check(t, err)
		body, err := io.ReadAll(response.Body)
		check(t, err)
		check(t, response.Body.Close())
		has := func(text string) bool { return strings.Contains(string(body), text) }
		if hidden := []string{marker, "payroll", "notify."}; !has(want) || slices.ContainsFunc(hidden, has) {
			t.Errorf("%s: got %s, want %s and none of %q", path, body, want, hidden)
		}
	}
}
