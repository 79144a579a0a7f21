package upgrade

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// builds returns the programs of a release and of this checkout, with only the named adapters.
func builds(t *testing.T, r released.Release, adapters ...string) (before, now testcluster.Build) {
	t.Helper()
	if testing.Short() {
		t.Skip("builds the released version")
	}
	before.Binary, before.Adapters = r.Programs(t)
	before, err := before.Filter(t.TempDir(), func(name string) bool { return slices.Contains(adapters, name) })
	must(t, err)
	return before, testcluster.Build{Binary: testcluster.Current(t).Binary, Adapters: testcluster.AdapterDir(t, adapters...)}
}

// withAdapters returns the node program of one build with the adapters of another.
func withAdapters(node, adapters testcluster.Build) testcluster.Build {
	return testcluster.Build{Binary: node.Binary, Adapters: adapters.Adapters}
}

// eachRelease runs a parallel subtest for each of the releases.
func eachRelease(t *testing.T, releases []released.Release, adapters []string, test func(t *testing.T, before, now testcluster.Build)) {
	t.Helper()
	t.Parallel()
	for _, r := range releases {
		t.Run(r.Version, func(t *testing.T) {
			t.Parallel()
			before, now := builds(t, r, adapters...)
			test(t, before, now)
		})
	}
}

// since returns oldest and every later release.
func since(oldest released.Release) []released.Release {
	return released.All[slices.IndexFunc(released.All, func(r released.Release) bool { return r.Version == oldest.Version }):]
}

// only returns the given releases, for a test that proves nothing new for the others.
func only(releases ...released.Release) []released.Release { return releases }

// fleet is a cluster that is being upgraded. Its default application has one host, edi.
type fleet struct{ *testcluster.Cluster }

// startFleet starts nodes that all run one build.
func startFleet(t *testing.T, nodes int, b testcluster.Build, options ...testcluster.Option) *fleet {
	t.Helper()
	f := &fleet{testcluster.Start(t, nodes, append(options, testcluster.WithBuild(b), testcluster.Insecure)...)}
	for _, n := range f.Nodes {
		f.recoverAdapters(t, n, 0)
	}
	return f
}

// slowStarts counts the adapters that a node has given up on because they started too slowly.
func slowStarts(n *cluster.Node) int {
	log, _ := os.ReadFile(n.LogFile()) // a node that has never run has none
	return len(slowStart.FindAll(log, -1))
}

// slowStart matches the wording of every release.
var slowStart = regexp.MustCompile(`did not respond within \S+ of starting|was started but said nothing for`)

// recoverAdapters restarts a node that has just started without one of its adapters, as an operator
// would. The releases have a fixed timeout for that, which a busy test machine can exceed.
func (f *fleet) recoverAdapters(t *testing.T, n *cluster.Node, slowBefore int) {
	t.Helper()
	for range 3 {
		slow := slowStarts(n)
		if slow == slowBefore {
			return
		}
		slowBefore = slow
		t.Logf("restarting %s, because an adapter started too slowly", n.Name)
		f.Restart(t, n)
	}
}

// replace shuts a node down cleanly if it is running, and starts it with another build and the same
// data.
func (f *fleet) replace(t *testing.T, n *cluster.Node, b testcluster.Build) {
	t.Helper()
	slowBefore := slowStarts(n)
	f.SetBuild(t, n, b)
	f.Restart(t, n)
	f.recoverAdapters(t, n, slowBefore)
}

// replaceAll stops the nodes, and then starts them with another build.
func (f *fleet) replaceAll(t *testing.T, b testcluster.Build, nodes ...*cluster.Node) {
	t.Helper()
	for _, n := range nodes {
		f.Stop(t, n)
	}
	for _, n := range nodes {
		f.SetBuild(t, n, b)
		must(t, n.Start())
	}
	for _, n := range nodes {
		f.AwaitReady(t, n)
	}
}

// moveTo moves host edi to a node and waits until it runs there.
func (f *fleet) moveTo(t *testing.T, node string) {
	t.Helper()
	f.moveHost(t, "edi", node)
}

func (f *fleet) moveHost(t *testing.T, host, node string) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		owner := f.AwaitOwner(t, host, "")
		if owner == node {
			return nil
		}
		_, err := f.Move(t.Context(), host, node)
		return errors.Join(fmt.Errorf("%s is on %s, want %s", host, owner, node), err)
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
