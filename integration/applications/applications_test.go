package applications

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// recipe is what every team deploys. Its source keeps the files, so a lost record shows as a duplicate.
const recipe = `
application: %s
hosts: {main: {clustered: %t}}
receive_locations:
  in:
    host: main
    adapter: file
    endpoint: {directory: %q, stable_for: 0s, %s}
    schedule: {every: 100ms}
send_ports:
  out: {host: main, adapter: file, retry: {attempts: %d}, endpoint: {directory: %q}}
routes:
  - {when: 'location == "in"', to: [out]}
`

// team has a source and a destination.
type team struct {
	t             *testing.T
	name, in, out string
	everywhere    bool
	sent          []string
}

func newTeam(t *testing.T, name string) *team {
	return &team{t: t, name: name, in: t.TempDir(), out: t.TempDir()}
}

func (a *team) source(variant int) string {
	mode := "after_delivery: keep"
	if a.everywhere {
		mode = "claim: true"
	}
	return fmt.Sprintf(recipe, a.name, !a.everywhere, a.in, mode, variant, a.out)
}

// dir writes the application to a directory, next to files that are not part of it.
func (a *team) dir(variant int) string {
	dir := a.t.TempDir()
	must(a.t, os.Mkdir(filepath.Join(dir, "values"), 0o700))
	for name, content := range map[string]string{"app.yaml": a.source(variant), "schema.json": "[]", "values/test.yaml": "unknown: 1"} {
		must(a.t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	return dir
}

func (a *team) put() {
	name := fmt.Sprintf("%03d-%s", len(a.sent), a.name)
	a.sent = append(a.sent, name)
	must(a.t, testcluster.PutFile(filepath.Join(a.in, name), []byte(name), 0o600))
}

// deliver sends a file, and checks that the destination has each of the team's files once, and no others.
func (a *team) deliver() {
	a.t.Helper()
	a.put()
	await.Success(a.t, await.Limit, func() error {
		var got []string
		files, _ := filepath.Glob(filepath.Join(a.out, "[^.]*"))
		for _, file := range files {
			data, _ := os.ReadFile(file)
			got = append(got, string(data))
		}
		if slices.Sort(got); !slices.Equal(got, a.sent) {
			return fmt.Errorf("%s has received %v, want %v", a.name, got, a.sent)
		}
		return nil
	})
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantText(t *testing.T, out string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(out, text) {
			t.Errorf("want %q in:\n%s", text, out)
		}
	}
}

func wantFailure(t *testing.T, cli testcluster.CLI, text string, args ...string) {
	t.Helper()
	if out, err := cli.Try(args...); err == nil || !strings.Contains(out, text) {
		t.Errorf("%v: got %v, want a failure with %q:\n%s", args, err, text, out)
	}
}

func deploy(ctx context.Context, n *cluster.Node, source string) error {
	return testcluster.Call(ctx, n, func(ctx context.Context, c *api.Client) error {
		_, err := c.Deploy(ctx, api.DeployRequest{Source: source})
		return err
	})
}

func TestTeamsUseOneRecipeIndependently(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file"))
	cli := c.CLI(t, c.Nodes[0])
	hr, billing, original, east, west := newTeam(t, "hr"), newTeam(t, "billing"), newTeam(t, "default"), newTeam(t, "east"), newTeam(t, "west")
	east.everywhere, west.everywhere = true, true
	all := []*team{hr, billing, original, east, west}
	for _, a := range all {
		wantText(t, cli.Run("deploy", a.dir(0), "--commit", "abc123", "--note", "first version"), "receive location in: added")
		a.deliver()
	}
	wantText(t, cli.Run("location", "list"), "hr.in", "billing.in")
	wantText(t, cli.Run("application", "show"), "application: default")
	cli.Run("application", "diff", "hr", hr.dir(0), "--exit-code")
	wantFailure(t, cli, "attempts", "application", "diff", hr.dir(1), "--exit-code")
	wantFailure(t, cli, "the file is for billing", "application", "diff", "hr", billing.dir(0))
	wantFailure(t, cli, "has no deployment 2", "application", "rollback", "hr", "2")
	wantFailure(t, cli, "different applications", "application", "diff", "hr", "1", "2")

	wantText(t, cli.Run("application", "remove", "hr"), "send port out: removed")
	for i := range 30 {
		must(t, deploy(t.Context(), c.Nodes[0], billing.source(i+1)))
	}
	if out := cli.Run("application", "list"); strings.Contains(out, "hr ") || !strings.Contains(out, "billing") {
		t.Errorf("applications after the removal of hr:\n%s", out)
	}
	wantText(t, cli.Run("application", "history", "hr"), "(removed)", "abc123", "first version")
	cli.Run("application", "rollback", "hr")
	cli.Run("deploy", original.dir(1), "--base", "3")
	wantFailure(t, cli, "based on deployment 2", "deploy", billing.dir(0), "--base", "2")
	for _, a := range all {
		a.deliver()
		a.deliver()
	}
}

func TestLocationMovesWithoutResending(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file"))
	cli, a := c.CLI(t, c.Nodes[0]), newTeam(t, "default")
	cli.Run("deploy", a.dir(0))
	a.deliver()
	for _, next := range []string{"billing", "hr"} {
		wantFailure(t, cli, "would compete for items with location in of application "+a.name, "deploy", a.dir(0), "--application", next)
		// The old application keeps its port, and one message is still waiting for it.
		cli.Run("port", "stop", appname.Qualify(a.name, "out"))
		a.put()
		cli.AwaitOutput(a.sent[len(a.sent)-1], "message", "list")
		cli.Run("deploy", a.dir(0), "--set", "receive_locations={}", "--set", "routes=[]")
		a.name = next
		wantText(t, cli.Run("deploy", a.dir(0)), "known")
		a.deliver()
		a.deliver()
	}
	wantText(t, cli.Run("message", "list", "--history", "--location", "hr.in"), a.sent...)
	wantText(t, cli.Run("message", "list", "--history", "--application", "hr"), a.sent...)
	for _, format := range []string{"--output=table", "--csv"} {
		out := cli.Run("message", "list", "--history", "--location", "in", format)
		wantText(t, out, a.sent[0])
		if last := a.sent[len(a.sent)-1]; strings.Contains(out, last) {
			t.Errorf("the former name selects %s, which arrived after the move:\n%s", last, out)
		}
	}
	for _, command := range []string{"list --history", "list --csv", "resume --all", "resend --all --yes"} {
		out, err := cli.Try(strings.Fields("message " + command + " --location billing.in --port hr.otu")...)
		must(t, err)
		wantText(t, out, `"billing.in" is now hr.in`, "did you mean hr.out?")
	}
}

func TestConcurrentDeploymentsOnDifferentNodes(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file"))
	c.AwaitVoters(t)
	var teams []*team
	var deploying sync.WaitGroup
	contested, results := *newTeam(t, ""), make([]error, len(c.Nodes))
	for i, n := range c.Nodes {
		a := newTeam(t, "team-"+n.Name)
		teams, contested.name = append(teams, a), "rival-"+n.Name
		rival := contested.source(0)
		deploying.Go(func() { results[i] = deploy(t.Context(), n, rival) })
		deploying.Go(func() {
			for variant := range 4 {
				if err := deploy(t.Context(), n, a.source(variant)); err != nil {
					t.Errorf("%s: %v", a.name, err)
				}
			}
		})
	}
	deploying.Wait()
	if refused := slices.DeleteFunc(results, func(err error) bool { return err == nil }); len(refused) != 2 {
		t.Errorf("want two of three competing applications refused, got %v", refused)
	}
	for _, a := range append(teams, &contested) {
		a.deliver()
	}
}

func TestBackupRestoresEveryApplication(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file"))
	n, teams := c.Nodes[0], []*team{newTeam(t, "hr"), newTeam(t, "billing")}
	cli := c.CLI(t, n)
	cli.Env = append(cli.Env, "FAIRLEAD_PASSPHRASE=correct horse battery")
	for _, a := range teams {
		cli.Run("deploy", a.dir(0))
		a.deliver()
		cli.Run("deploy", a.dir(1), "--set", "receive_locations.in.max_in_flight=2") // waits until the delivery is recorded
	}
	cli.Run("backup", "backup.age")
	c.Stop(t, n)
	must(t, os.RemoveAll(filepath.Join(n.Dir, "data")))
	cli.Run("restore", "backup.age", "-c", filepath.Join(n.Dir, "node.yaml"))
	c.Restart(t, n)
	for _, a := range teams {
		cli.AwaitSuccess("location", "release", a.name+".in", "--as", "new")
		wantText(t, cli.Run("application", "rollback", a.name), "attempts")
		a.deliver()
	}
}
