package access

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// marker is the part of each canary that no escaping changes.
const marker = "cnry4711"

// pathCanary is the name of a source's directory. It is part of the keys of the source's items,
// which the data directory has to store unchanged.
const pathCanary = "path4712"

// canaries are the values of the planted secrets. Most properties accept the plain one and use it.
// The awkward one changes when it is quoted or escaped.
var canaries = map[string]string{"plain": marker + "plain", "awkward": marker + ` "ü"+&=?<%` + marker}

// A secret is planted in every string property of every adapter, one endpoint for each. After every
// endpoint has been used, the secret is in nothing that the node shows, logs or stores.
func TestNoPlantedSecretIsEmitted(t *testing.T) {
	t.Parallel()
	if !isolated(t) {
		return
	}
	p := startPartners(t)
	c := testcluster.Start(t, 1, testcluster.Joined)
	n := c.Nodes[0]
	node, ctx := client(t, n), t.Context()
	check(t, node.SetSecret(ctx, "address", p.secret))
	check(t, node.SetSecret(ctx, "valid", password))
	adapters := awaitAdapters(t, node)
	adapters = slices.DeleteFunc(adapters, func(a api.Adapter) bool { return a.Name == "fairlead-batch" }) // its settings allow no references
	locations, ports := tree{}, tree{}
	commandLocations, commandPorts := tree{}, tree{}
	planted := map[string]bool{} // by adapter; some have no string properties
	for secret, value := range canaries {
		check(t, node.SetSecret(ctx, secret, value))
		for _, a := range adapters {
			in, commandsIn := p.plantedEndpoints(t, a.Name, a.Receive, true, secret)
			out, commandsOut := p.plantedEndpoints(t, a.Name, a.Send, false, secret)
			planted[a.Name] = len(in)+len(out) > 0
			maps.Copy(locations, in)
			maps.Copy(ports, out)
			maps.Copy(commandLocations, commandsIn)
			maps.Copy(commandPorts, commandsOut)
		}
	}
	maps.Copy(ports, p.plantedSteps(t))
	t.Logf("%d locations and %d ports have a secret", len(locations), len(ports))

	checkCommandsAreRefused(t, node, commandLocations, commandPorts)

	// One file goes to every port. It comes from a directory whose name is a secret, so that the
	// message's properties contain it.
	feed := filepath.Join(p.dir, pathCanary)
	check(t, node.SetSecret(ctx, "path", pathCanary))
	check(t, os.Mkdir(feed, 0o700))
	check(t, os.WriteFile(filepath.Join(feed, "order.txt"), []byte("10 pencils"), 0o600))
	for name, l := range locations {
		maps.Copy(l.(tree), tree{"to": []string{"archive"}, "source": name, "schedule": tree{"every": "1h"}})
	}
	locations["feed"] = tree{
		"host": "main", "adapter": "file", "to": slices.Sorted(maps.Keys(ports)),
		"endpoint": tree{"directory": p.dir + "/${secret:path}", "stable_for": "0s"},
	}
	ports["archive"] = tree{"host": "main", "adapter": "file", "endpoint": p.base(t, "file", "archive", false)}
	_, err := node.Deploy(ctx, deployment(t, locations, ports))
	check(t, err)
	awaitAllUsed(t, node)
	all := emitted(t, n, c.CLI(t, n))
	for _, a := range adapters {
		if planted[a.Name] && !regexp.MustCompile(`=`+a.Name+`-(in|out)-.*\$\{secret:`).MatchString(all[n.LogFile()]) {
			t.Errorf("no error from adapter %s mentions a secret, so the test does not cover this adapter", a.Name)
		}
	}
	for place, text := range all {
		for _, secret := range []string{marker, p.secret, password, pathCanary} {
			stored := secret == pathCanary && strings.HasPrefix(place, filepath.Join(n.Dir, "data"))
			if i := strings.Index(strings.ToLower(text), secret); i >= 0 && !stored {
				t.Errorf("%s contains a secret: %q", place, text[max(0, min(len(text), i)-200):min(len(text), i+100)])
			}
		}
	}
}

// plantedSteps returns ports whose steps cannot use the secret in their settings.
func (p *partners) plantedSteps(t *testing.T) tree {
	t.Helper()
	ports := tree{}
	for secret := range canaries {
		reference := "${secret:" + secret + "}"
		for i, step := range []tree{
			{"step": "pgp", "with": tree{"action": "sign", "private_keys": []any{reference}, "passphrases": []any{reference}}},
			{"step": "charset", "with": tree{"from": reference, "to": "utf-8"}},
			{"step": "filter", "with": tree{"keep": reference}},
		} {
			name := fmt.Sprintf("step-%d-%s", i, secret)
			ports[name] = tree{"host": "main", "adapter": "file", "endpoint": p.base(t, "file", name, false), "steps": []any{step}}
		}
	}
	return ports
}

// checkCommandsAreRefused deploys endpoints that would run a program with a secret as its argument.
func checkCommandsAreRefused(t *testing.T, node *api.Client, locations, ports tree) {
	t.Helper()
	for name, l := range locations {
		maps.Copy(l.(tree), tree{"to": slices.Sorted(maps.Keys(ports)), "source": name})
	}
	_, err := node.Deploy(t.Context(), deployment(t, locations, ports))
	if want := len(locations) + len(ports); err == nil || want == 0 || strings.Count(err.Error(), "set secrets.command_dir") != want {
		t.Errorf("got %v, want each of %d commands refused", err, want)
	}
}

func deployment(t *testing.T, locations, ports tree) api.DeployRequest {
	t.Helper()
	source, err := json.MarshalIndent(tree{"hosts": tree{"main": tree{"clustered": true}}, "receive_locations": locations, "send_ports": ports}, "", " ")
	check(t, err)
	return api.DeployRequest{Name: "canaries.yaml", Source: string(source)}
}

// awaitAllUsed waits until every location has been polled and every port has been tried.
func awaitAllUsed(t *testing.T, node *api.Client) {
	t.Helper()
	used := map[string]bool{"feed": true, "archive": true}
	await.Success(t, 3*time.Minute, func() error {
		s, err := node.Status(t.Context())
		check(t, err)
		var unused []string
		for _, l := range s.ReceiveLocations {
			if used[l.Name] = used[l.Name] || l.LastError != "" || l.State == "idle"; !used[l.Name] {
				unused = append(unused, l.Name+" "+l.State)
			}
		}
		for _, p := range s.SendPorts {
			stepFails := strings.HasPrefix(p.Name, "step-") && slices.ContainsFunc(s.Attention, func(a api.Attention) bool { return a.Name == p.Name })
			if used[p.Name] = used[p.Name] || stepFails || p.LastError != "" || p.Sent > 0; !used[p.Name] {
				unused = append(unused, p.Name+" "+p.State)
			}
		}
		if len(unused) > 0 {
			return fmt.Errorf("endpoints are still unused: %q", unused)
		}
		return nil
	})
}

// emitted collects what the node shows, logs and stores, by place.
func emitted(t *testing.T, n *cluster.Node, cli testcluster.CLI) map[string]string {
	t.Helper()
	all := map[string]string{}
	messages, err := client(t, n).Messages(t.Context(), api.MessageFilter{Location: "feed"})
	if err != nil || len(messages.Messages) == 0 {
		t.Fatalf("list the messages: %v, %v", messages, err)
	}
	bundle := filepath.Join(t.TempDir(), "bundle.zip")
	for _, command := range []string{
		"status", "status -o json", "alert list -o json", "events -o json", "host show main", "location list -o json", "location show feed -o json",
		"message list -o json", "message list --csv", "message show -o json " + messages.Messages[0].ID,
		"doctor -c " + filepath.Join(n.Dir, "node.yaml") + " --log " + n.LogFile() + " --bundle " + bundle,
	} {
		// Some of them exit with an error when there are alerts.
		if all[command], err = cli.Try(strings.Fields(command)...); len(all[command]) < 100 {
			t.Errorf("fairlead %s: %v: %s", command, err, all[command])
		}
	}
	parts, err := zip.OpenReader(bundle)
	check(t, err)
	defer parts.Close()
	for _, f := range parts.File {
		r, err := f.Open()
		check(t, err)
		data, err := io.ReadAll(r)
		check(t, err)
		all["bundle: "+f.Name] = string(data)
	}
	// The node's directory has its log and the history. The ledger has to store the adapters' receipts
	// unchanged, and nothing shows them.
	files, err := filepath.Glob("/proc/[0-9]*/cmdline")
	check(t, err)
	environments, err := filepath.Glob("/proc/[0-9]*/environ")
	check(t, err)
	check(t, filepath.WalkDir(n.Dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && !strings.Contains(path, "/raft/") {
			files = append(files, path)
		}
		return nil // files come and go
	}))
	for _, path := range append(files, environments...) {
		data, _ := os.ReadFile(path)
		all[path] = strings.ToValidUTF8(strings.ReplaceAll(string(data), "\x00", ""), "?")
	}
	return all
}
