package cluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// A rollback restores an earlier deployment in full, and the differences can be previewed.
func TestDeploymentsAreComparedAndRestored(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file"))
	in, one, two := t.TempDir(), t.TempDir(), t.TempDir()
	file := func(out string) string {
		return fmt.Sprintf(`
hosts: {files: {clustered: true}}
receive_locations:
  in: {host: files, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: files, adapter: file, endpoint: {directory: %q, name: "{{file.name}}", if_exists: replace}}
`, in, out)
	}
	c.MustDeploy(t, file(one), "files")
	c.MustDeploy(t, file(two), "files")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ask := func(do func(context.Context, *api.Client) error) {
		t.Helper()
		if err := c.CallAny(ctx, do); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{"send port out: endpoint.directory has changed", "  - " + two, "  + " + one}
	ask(func(ctx context.Context, n *api.Client) error {
		all, err := n.Deployments(ctx)
		if err != nil || len(all) != 2 || all[0].Version != 2 {
			t.Errorf("the deployments are %+v, %v", all, err)
		}
		lines, err := n.Compare(ctx, 0, 1)
		if err != nil || !slices.Equal(lines, want) {
			t.Errorf("the difference is %q, %v; want %q", lines, err, want)
		}
		kept, err := n.DeploymentFile(ctx, 1)
		if err != nil || kept.Source != file(one) {
			t.Errorf("the file is %+v, %v", kept, err)
		}
		reply, err := n.Restore(ctx, 0, true)
		if err != nil || !reply.Changed || !slices.Equal(reply.Differences, want) {
			t.Errorf("a dry run: %+v, %v", reply, err)
		}
		reply, err = n.Restore(ctx, 0, false)
		if err != nil || reply.Version != 3 {
			t.Errorf("restored: %+v, %v", reply, err)
		}
		_, err = n.Restore(ctx, 17, false)
		if err == nil || !strings.Contains(err.Error(), "application history") {
			t.Errorf("rollback to a nonexistent deployment: %v", err)
		}
		return nil
	})
	if err := testcluster.PutFile(filepath.Join(in, "order"), []byte("x"), 0o644); err != nil {
		t.Fatal(err)
	}
	await.Success(t, await.Limit, func() error {
		if _, err := os.Stat(filepath.Join(one, "order")); err != nil {
			return err
		}
		return nil
	})
}

// answer deploys a file through a running node and returns the reply.
func answer(t *testing.T, c *testcluster.Cluster, source string, dry bool) (reply *api.DeployReply) {
	t.Helper()
	await.Success(t, await.Limit, func() error { // nodes may be starting
		return c.CallAny(t.Context(), func(ctx context.Context, n *api.Client) (err error) {
			reply, err = n.Deploy(ctx, api.DeployRequest{Name: "test.yaml", Source: source, DryRun: dry})
			return err
		})
	})
	return reply
}

// folders returns a deployment with one host and one location per folder.
func folders(every string, names ...string) string {
	var hosts, locations string
	for i, name := range names {
		hosts += fmt.Sprintf("  host-%d: {clustered: true}\n", i)
		locations += fmt.Sprintf("  in-%d: {host: host-%d, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: %s}, to: [out]}\n", i, i, name, every)
		every = "100ms"
	}
	return "hosts:\n  out: {clustered: false}\n" + hosts + "receive_locations:\n" + locations +
		fmt.Sprintf("send_ports:\n  out: {host: out, adapter: file, endpoint: {directory: %q, name: \"{{file.name}}\", if_exists: replace}}\n", names[0]+".out")
}

// processes returns the handler PIDs by host.
func processes(t *testing.T, c *testcluster.Cluster) map[string]int {
	t.Helper()
	// A status omits the handlers of a node whose report takes more than a second.
	s := c.AwaitStatus(t, "every node reports", func(s *api.Status) bool {
		return !slices.ContainsFunc(s.Nodes, func(n api.NodeStatus) bool { return n.State != "alive" })
	})
	pids := map[string]int{}
	for _, h := range s.Hosts {
		for _, handler := range h.Handlers {
			if h.State == "running" && handler.State == "running" {
				pids[h.Name] = handler.PID
			}
		}
	}
	return pids
}

func TestDeployReturnsAfterAllNodesApply(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file"))
	dirs := []string{t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()}
	c.MustDeploy(t, folders("100ms", dirs...), "host-0", "host-3")
	before := processes(t, c)
	// A changed endpoint keeps its process; a changed memory limit does not.
	reply := answer(t, c, strings.Replace(folders("200ms", dirs...), "host-0: {", "host-0: {limits: {memory: 1GiB}, ", 1), false)
	after := processes(t, c)
	if len(reply.Pending) > 0 || len(reply.Warnings) > 0 {
		t.Errorf("got reply %+v although all nodes are up", reply)
	}
	for host, pid := range after {
		if changed := host == "host-0"; changed == (before[host] == pid) {
			t.Errorf("%s changed from PID %d to %d by the time of the reply; only host-0 was modified", host, before[host], pid)
		}
	}
	if len(after) != len(before) {
		t.Errorf("running at the time of the reply: %v, want all of %v", after, before)
	}

	last := c.Nodes[2]
	if err := last.Freeze(); err != nil {
		t.Fatal(err)
	}
	reply = answer(t, c, folders("300ms", dirs...), false)
	if !slices.ContainsFunc(reply.Pending, func(s string) bool {
		// The second text appears if the frozen node was the Raft leader, which takes longer.
		return strings.Contains(s, last.Name+" is not responding") || strings.Contains(s, last.Name+" is down")
	}) {
		t.Errorf("%s is unreachable, but the reply lists as pending: %q", last.Name, reply.Pending)
	}
	if err := last.Kill(); err != nil {
		t.Fatal(err)
	}
	c.AwaitStatus(t, last.Name+" is dead", func(s *api.Status) bool {
		return slices.ContainsFunc(s.Nodes, func(n api.NodeStatus) bool { return n.Name == last.Name && n.State == "dead" })
	})
	reply = answer(t, c, folders("400ms", dirs...), false)
	if want := "node " + last.Name + " is down; it will apply the deployment when it starts"; !slices.Equal(reply.Pending, []string{want}) {
		t.Errorf("%s is dead; the reply lists as pending %q, want %q", last.Name, reply.Pending, want)
	}
}

func TestDeployReportsMissingOrMismatchedAdapters(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file"))
	has, err := os.ReadFile(filepath.Join(testcluster.Current(t).Adapters, "fairlead-adapter-file"))
	if err != nil {
		t.Fatal(err)
	}
	other := t.TempDir()
	if err := os.WriteFile(filepath.Join(other, "fairlead-adapter-file"), append(has, 0), 0o755); err != nil {
		t.Fatal(err)
	}
	for i, dir := range []string{other, t.TempDir()} {
		n := c.Nodes[i+1]
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
		c.SetBuild(t, n, testcluster.Build{Binary: testcluster.Current(t).Binary, Adapters: dir})
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	wanted := []string{"adapter file is missing on node-c, which cannot run host host-0", "adapter file differs: "}
	source := folders("100ms", t.TempDir())
	await.Success(t, time.Minute, func() error { // the nodes are known again
		reply := answer(t, c, source, true)
		for _, want := range wanted {
			if !slices.ContainsFunc(reply.Warnings, func(s string) bool { return strings.HasPrefix(s, want) }) {
				return fmt.Errorf("a dry run warns of %q, want %q", reply.Warnings, want)
			}
		}
		return nil
	})
	if reply := answer(t, c, source, false); len(reply.Warnings) != 2 || len(reply.Pending) > 0 {
		t.Errorf("got reply %+v although the host can run on two nodes", reply)
	}
}

// status retries, because a busy machine can exceed the timeout of a single query.
func status(t *testing.T, c *testcluster.Cluster) *api.Status {
	t.Helper()
	return c.AwaitStatus(t, "a node answers", func(*api.Status) bool { return true })
}
