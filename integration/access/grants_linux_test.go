package access

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// awaitAdapters waits for a new node to load all adapters, which can outlast a request on a busy machine.
func awaitAdapters(t *testing.T, node *api.Client) (all []api.Adapter) {
	t.Helper()
	await.OrRetry(t, testcluster.Timeout, func() (err error) {
		all, err = node.Adapters(t.Context())
		return err
	})
	return all
}

// Every real adapter needs a grant for the place that it reads or writes, and the commands in the
// error are sufficient. Dry runs connect to nothing.
func TestEveryAdapterNeedsGrants(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Joined)
	p, node, cli := startPartners(t), client(t, c.Nodes[0]), c.CLI(t, c.Nodes[0])
	cli.AwaitSuccess("grant", "add", "billing", "secret:valid")
	check(t, node.SetSecret(t.Context(), "valid", password))
	adapters := awaitAdapters(t, node)
	locations, ports := tree{}, tree{"end": tree{"host": "h", "adapter": "discard", "endpoint": tree{}}}
	var keys []string
	for _, a := range adapters {
		if a.Name == "fairlead-batch" { // its stores belong to the application, so it needs no grant
			continue
		}
		if name := a.Name + "-in"; a.Receive != nil {
			locations[name] = tree{"host": "h", "adapter": a.Name, "endpoint": p.base(t, a.Name, name, true), "to": []string{"end"}}
			keys = append(keys, name+".endpoint.")
		}
		if name := a.Name + "-out"; a.Send != nil && a.Name != "discard" {
			ports[name] = tree{"host": "h", "adapter": a.Name, "endpoint": p.base(t, a.Name, name, false)}
			keys = append(keys, name+".endpoint.")
		}
	}
	source, err := json.Marshal(tree{"application": "billing", "hosts": tree{"h": tree{"clustered": true}}, "receive_locations": locations, "send_ports": ports})
	check(t, err)
	request := api.DeployRequest{Name: "a.json", Source: string(source), DryRun: true}
	_, err = node.Deploy(t.Context(), request)
	refusal, ok := errors.AsType[*api.Problem](err)
	if !ok {
		t.Fatalf("got %v, want a refusal", err)
	}
	add := []string{"grant", "add", "billing"}
	for _, finding := range refusal.Findings {
		_, grant, ok := strings.Cut(finding, "fairlead grant add billing ")
		if !ok {
			t.Fatal(refusal.Findings)
		}
		add = append(add, strings.Trim(grant, "'"))
		keys = slices.DeleteFunc(keys, func(key string) bool { return strings.Contains(finding, "."+key) })
	}
	if len(keys) > 0 {
		t.Errorf("%v need no grant: tag their properties with reach or local", keys)
	}
	cli.Run(add...)
	_, err = node.Deploy(t.Context(), request)
	check(t, err)
	cli.Run("grant", "revoke", "billing", "secret:valid")
	if out := cli.Run("grant", "list", "billing"); strings.Contains(out, "secret:") || !strings.Contains(out, "server:"+p.ftp) {
		t.Errorf("grant list printed %s", out)
	}
	t.Run("teams set only granted secrets", func(t *testing.T) { teamsSetOnlyGrantedSecrets(t, c.Nodes[0], c.CLI(t, c.Nodes[0])) })
}
