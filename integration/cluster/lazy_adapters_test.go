//go:build unix

package cluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// gatedSite has the adapters file and discard. Discard hangs at launch while its gate is closed.
type gatedSite struct {
	*testcluster.Cluster
	t              *testing.T
	root, adapters string
}

func newGatedSite(t *testing.T, nodes int, gateOpen bool, options ...testcluster.Option) *gatedSite {
	t.Helper()
	t.Parallel()
	if testing.Short() {
		t.Skip("slow: starts real nodes")
	}
	build := testcluster.Current(t)
	s := &gatedSite{t: t, root: t.TempDir(), adapters: testcluster.AdapterDir(t, "file")}
	script := fmt.Sprintf("#!/bin/sh\nuntil [ -e %q ]; do sleep 0.1; done\nexec %q\n",
		filepath.Join(s.root, "gate"), filepath.Join(build.Adapters, "fairlead-adapter-discard"))
	s.must(os.WriteFile(filepath.Join(s.adapters, "fairlead-adapter-discard"), []byte(script), 0o700))
	s.must(os.Mkdir(filepath.Join(s.root, "in"), 0o700))
	s.must(os.Mkdir(filepath.Join(s.root, "out"), 0o700))
	if gateOpen {
		s.openGate()
	}
	build.Adapters = s.adapters
	s.Cluster = testcluster.Start(t, nodes, append(options, testcluster.WithBuild(build))...)
	return s
}

func (s *gatedSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *gatedSite) openGate() { s.must(os.WriteFile(filepath.Join(s.root, "gate"), nil, 0o600)) }

const (
	gatedFlow = `
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [PORTS]}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: DIR/out, name: "{{filename}}", if_exists: fail}}
`
	gatedPort = "  bin: {host: h, adapter: discard}\n"
)

// deploy deploys through the first node, and expects no warning about an adapter.
func (s *gatedSite) deploy(withDiscard bool) {
	s.t.Helper()
	source, ports := gatedFlow, "out"
	if withDiscard {
		source, ports = gatedFlow+gatedPort, "out, bin"
	}
	source = strings.NewReplacer("DIR", s.root, "PORTS", ports).Replace(source)
	s.call(func(ctx context.Context, client *api.Client) error {
		reply, err := client.Deploy(ctx, api.DeployRequest{Name: "app.yaml", Source: source})
		if err == nil && strings.Contains(fmt.Sprint(reply.Warnings), "is missing on") {
			s.t.Errorf("got warnings %q", reply.Warnings)
		}
		return err
	})
}

func (s *gatedSite) call(do func(context.Context, *api.Client) error) {
	s.t.Helper()
	client, err := s.Nodes[0].Client()
	s.must(err)
	defer client.Close()
	s.must(do(s.t.Context(), client))
}

func (s *gatedSite) pass(name string) {
	s.t.Helper()
	s.must(testcluster.PutFile(filepath.Join(s.root, "in", name), []byte(name), 0o600))
	await.Success(s.t, testcluster.Timeout, func() error {
		_, err := os.Stat(filepath.Join(s.root, "out", name))
		return err
	})
}

func (s *gatedSite) awaitDiscard(what string, pending bool) {
	s.t.Helper()
	s.AwaitStatus(s.t, what, func(st *api.Status) bool {
		return slices.ContainsFunc(st.Nodes[0].Adapters, func(a api.AdapterStatus) bool {
			return a.Name == "discard" && a.Pending == pending
		})
	})
}

func TestHangingUnusedAdapterDoesNotDelayDelivery(t *testing.T) {
	s := newGatedSite(t, 1, false)
	s.deploy(false)
	s.pass("after-deploy")
	s.awaitDiscard("the node has not given up on the unused adapter", true)

	s.Restart(t, s.Nodes[0])
	s.pass("after-restart")
	s.awaitDiscard("the node has not given up on the unused adapter", true)

	s.openGate()
	s.awaitDiscard("the node loads the unused adapter without being asked", false)
}

func TestStartingNodeNamesTheAdapterThatItWaitsFor(t *testing.T) {
	s := newGatedSite(t, 1, true)
	s.deploy(true)
	n := s.Nodes[0]
	s.Stop(t, n)
	s.must(os.Remove(filepath.Join(s.root, "gate")))
	s.must(n.Start())
	s.CLI(t, n).AwaitOutput("waiting for these adapters to load: discard", "node", "show", n.Name)
	if log, _ := os.ReadFile(n.LogFile()); !strings.Contains(string(log), `adapters="discard, file"`) {
		t.Errorf("the log does not name the adapters:\n%s", log)
	}
	s.openGate()
	s.pass("late")
	if events := s.CLI(t, n).Run("events"); strings.Contains(events, "group-failed") {
		t.Errorf("the host failed:\n%s", events)
	}
}

// wantNonePending checks that placement knows all adapters of every node.
func (s *gatedSite) wantNonePending(asked *cluster.Node) {
	s.t.Helper()
	st, err := asked.Status(s.t.Context())
	s.must(err)
	for _, n := range st.Nodes {
		if slices.ContainsFunc(n.Adapters, func(a api.AdapterStatus) bool { return a.Pending }) {
			s.t.Errorf("%s has pending adapters: %+v", n.Name, n.Adapters)
		}
	}
}

func TestDeployLoadsItsAdaptersOnEveryNode(t *testing.T) {
	s := newGatedSite(t, 3, true)
	s.Restart(t, s.Nodes[2])
	s.deploy(true)
	s.wantNonePending(s.Nodes[0])
}

func TestReadyNodeWithAnEmptyLedgerCanTakeOver(t *testing.T) {
	s := newGatedSite(t, 3, true)
	s.deploy(true)
	last := s.Nodes[2]
	s.Stop(t, last)
	s.must(os.RemoveAll(filepath.Join(last.Dir, "data")))
	s.Restart(t, last)
	s.wantNonePending(last)
	s.CLI(t, last).AwaitSuccess("host", "move", "h", last.Name)
	s.pass("moved")
}

func TestAdapterListIsCompleteAtReadiness(t *testing.T) {
	s := newGatedSite(t, 3, true)
	s.Restart(t, s.Nodes[2])
	s.call(func(ctx context.Context, client *api.Client) error {
		versions, err := client.AdapterVersions(ctx)
		if err == nil && (len(versions) != 2 || len(versions[0].Nodes) != 3 || len(versions[1].Nodes) != 3) {
			t.Errorf("got %+v, want two adapters on every node", versions)
		}
		return err
	})
	s.Restart(t, s.Nodes[0])
	s.call(func(ctx context.Context, client *api.Client) error {
		adapters, err := client.Adapters(ctx)
		if err == nil && (len(adapters) != 2 || adapters[0].Version == "" || adapters[1].Version == "") {
			t.Errorf("got %+v, want two adapters with their versions", adapters)
		}
		return err
	})
}

func TestAdaptersSurviveRemovalBeforeTheyAreLoaded(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux can run an open file")
	}
	for _, copies := range []string{"on", "off"} {
		t.Run("copies "+copies, func(t *testing.T) {
			s := newGatedSite(t, 1, true, func(cfg *cluster.Config) {
				cfg.Wrap = func(_ int, command []string) []string {
					return append([]string{"env", "FAIRLEAD_ADAPTER_COPIES=" + copies}, command...)
				}
			})
			s.must(os.RemoveAll(s.adapters))
			s.deploy(true)
			s.pass("removed")
		})
	}
}

func TestAdapterThatIsOverwrittenDuringStartupLoadsWhenItIsComplete(t *testing.T) {
	s := newGatedSite(t, 1, true)
	s.deploy(true)
	n := s.Nodes[0]
	s.Stop(t, n)
	s.must(os.Remove(filepath.Join(s.root, "gate")))
	s.must(n.Start())
	s.CLI(t, n).AwaitOutput("waiting for these adapters to load: discard", "node", "show", n.Name)

	file := filepath.Join(s.adapters, "fairlead-adapter-discard")
	complete, err := os.ReadFile(file)
	s.must(err)
	s.must(os.WriteFile(file, complete[:len("#!/bin/sh\n")], 0o700))
	await.Until(t, "the node has tried the incomplete file", func() bool {
		log, _ := os.ReadFile(n.LogFile())
		return strings.Contains(string(log), "adapter cannot be used")
	})
	s.openGate()
	s.must(os.WriteFile(file, complete, 0o700))
	s.pass("complete")
}
