//go:build linux

package regression

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// node is a cluster of one, which runs all cases of one build at the same time.
type node struct {
	version string
	build   testcluster.Build
	dir     string
	runs    []*run

	cluster  *testcluster.Cluster
	arrivals *arrivals
	// status is the latest that the node has reported.
	status *api.Status
}

func newNode(t *testing.T, version string, build testcluster.Build) *node {
	t.Helper()
	return &node{version: version, build: build, dir: testcluster.TempDir(t), arrivals: newArrivals(t)}
}

func (n *node) isRelease() bool { return n.version == release.Version }

func (n *node) add(t *testing.T, c testCase) *run {
	t.Helper()
	r := &run{testCase: c, node: n, id: "case" + c.fingerprint(t)}
	n.runs = append(n.runs, r)
	return r
}

// launch prepares the runs, and starts the node with only what they need. It does not wait.
func (n *node) launch(t *testing.T) {
	t.Helper()
	testcluster.Reserve(t)
	var adapters, programs []string
	var options []testcluster.Option
	for _, r := range n.runs {
		r.prepare(t)
		adapters = append(adapters, adaptersOf(r.deployment)...)
		programs = append(programs, r.Needs...)
		if usesEmbeddedQueues(r.deployment) {
			options = append(options, testcluster.QueueServers)
		}
	}
	if len(programs) > 0 {
		options = append(options, allowPrograms(t, programs))
	}
	build, err := n.build.Filter(filepath.Join(n.dir, "adapters"), func(name string) bool { return slices.Contains(adapters, name) })
	must(t, err)
	n.cluster, err = testcluster.Launch(build, n.dir, 1, options...)
	must(t, err)
	t.Cleanup(func() {
		if err := n.cluster.Close(); err != nil {
			t.Error(err)
		}
	})
}

func usesEmbeddedQueues(d object) bool {
	return slices.ContainsFunc(endpoints(d), func(e object) bool {
		return e["batch"] != nil || e["keep"] == "cluster" || text(child(e, "endpoint"), "broker") == embeddedBroker
	})
}

// allowPrograms lets command steps run the given programs.
func allowPrograms(t *testing.T, programs []string) testcluster.Option {
	t.Helper()
	dir := t.TempDir()
	slices.Sort(programs)
	for _, name := range slices.Compact(programs) {
		program, err := exec.LookPath(name)
		must(t, err)
		must(t, os.Symlink(program, filepath.Join(dir, name)))
	}
	return func(cfg *cluster.Config) {
		cfg.Wrap = func(_ int, command []string) []string {
			return append([]string{"env", "FAIRLEAD_SECRETS__COMMAND_DIR=" + dir}, command...)
		}
	}
}

// awaitAdapters waits until the node is ready and can use all its adapters.
func (n *node) awaitAdapters(t *testing.T) {
	t.Helper()
	n.cluster.AwaitReady(t, n.cluster.Nodes[0])
	n.call(t, func(ctx context.Context, client *api.Client) error {
		adapters, err := client.Adapters(ctx)
		for _, a := range adapters {
			if a.Error != "" {
				return fmt.Errorf("%s: %s", n.version, a.Error)
			}
		}
		return err
	})
}

// deploy deploys every run that the node accepts, and records why it refuses the others.
func (n *node) deploy(t *testing.T) {
	t.Helper()
	n.awaitAdapters(t)
	n.setSecrets(t)
	var combined []*run
	for _, r := range n.runs {
		if r.isApplication {
			r.refusal = strings.Join(n.submit(t, r.asApplication(t)), "\n")
		} else {
			combined = append(combined, r)
		}
	}
	for {
		combined = slices.DeleteFunc(combined, func(r *run) bool { return r.refusal != "" })
		if len(combined) == 0 {
			return
		}
		findings := n.submit(t, combine(t, combined))
		if len(findings) == 0 {
			return
		}
		if !blame(combined, findings) {
			t.Fatalf("%s refuses the cases, and names none of them:\n%s", n.version, strings.Join(findings, "\n"))
		}
	}
}

// blame gives each finding to the run that it names, and reports whether there was one.
func blame(runs []*run, findings []string) (found bool) {
	for _, r := range runs {
		name := regexp.MustCompile(`\b` + r.id + `-`)
		for _, finding := range findings {
			if name.MatchString(finding) {
				r.refusal += finding + "\n"
				found = true
			}
		}
	}
	return found
}

// submit deploys a file, and returns the errors if the node refuses it.
func (n *node) submit(t *testing.T, request api.DeployRequest) (findings []string) {
	t.Helper()
	n.call(t, func(ctx context.Context, client *api.Client) error {
		_, err := client.Deploy(ctx, request)
		if problem, ok := errors.AsType[*api.Problem](err); ok && len(problem.Findings) > 0 {
			findings = slices.DeleteFunc(problem.Findings, func(f string) bool { return strings.Contains(f, ": warning: ") })
			return nil
		}
		return err
	})
	return findings
}

var secretReference = regexp.MustCompile(`\$\{secret:([^}]+)}`)

func (n *node) setSecrets(t *testing.T) {
	t.Helper()
	for _, r := range n.runs {
		for _, reference := range secretReference.FindAllStringSubmatch(format(t, r.deployment), -1) {
			name := reference[1]
			value := secretValue(t, name)
			n.call(t, func(ctx context.Context, client *api.Client) error { return client.SetSecret(ctx, name, value) })
		}
	}
}

func (n *node) refreshStatus(t *testing.T) {
	t.Helper()
	n.call(t, func(ctx context.Context, client *api.Client) (err error) {
		n.status, err = client.Status(ctx)
		return err
	})
}

// call repeats an API call until it succeeds.
func (n *node) call(t *testing.T, call func(context.Context, *api.Client) error) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error { return n.cluster.CallAny(t.Context(), call) })
}
