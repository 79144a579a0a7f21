package upgrade

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
)

// release is a commit that clusters are upgraded from. It is built at most once per test run.
type release struct {
	commit string
	// programs are the packages to build besides cmd/fairlead, by the name of their binary.
	programs map[string]string

	once sync.Once
	dir  string // removed by TestMain
	err  error
}

var (
	firstRelease  = &release{commit: "5b3f638", programs: map[string]string{"fairlead-adapter-file": "./plugins/file"}}
	secondRelease = &release{commit: "1be2c5d", programs: map[string]string{
		"fairlead-adapter-file": "./plugins/file", "fairlead-adapter-queue": "./plugins/queue", "fairlead-queue-server": "./cmd/fairlead-queue-server",
	}}
)

// build is one build of Fairlead: its binary and its adapters.
type build struct{ binary, adapters string }

// currentBuild returns the binaries that `make` built from this checkout.
func currentBuild(t *testing.T) build {
	t.Helper()
	bin, err := filepath.Abs("../../bin")
	if err != nil {
		t.Fatal(err)
	}
	b := build{filepath.Join(bin, "fairlead"), filepath.Join(bin, "adapters")}
	if _, err := os.Stat(b.binary); err != nil {
		t.Fatal("bin/fairlead is missing: run `make` first (`make test` does)")
	}
	return b
}

func TestMain(m *testing.M) {
	code := m.Run()
	for _, r := range []*release{firstRelease, secondRelease} {
		if r.dir != "" {
			os.RemoveAll(r.dir)
		}
	}
	os.Exit(code)
}

// build builds the released commit from the repository's history. Without it the
// test is skipped, or fails where FAIRLEAD_REQUIRE_UPGRADE is set.
func (r *release) build(t *testing.T) build {
	t.Helper()
	if testing.Short() {
		t.Skip("builds the released version")
	}
	if out, err := exec.CommandContext(t.Context(), "git", "cat-file", "-e", r.commit+"^{commit}").CombinedOutput(); err != nil {
		why := fmt.Sprintf("the released version cannot be built: commit %s is not in this checkout (git: %v %s); fetch the whole history", r.commit, err, bytes.TrimSpace(out))
		if os.Getenv("FAIRLEAD_REQUIRE_UPGRADE") != "" {
			t.Fatal(why)
		}
		t.Skip(why)
	}
	r.once.Do(func() {
		if r.dir, r.err = os.MkdirTemp("", "fl-released-"); r.err == nil {
			r.err = r.compile(t)
		}
	})
	if r.err != nil {
		t.Fatalf("build %s: %v", r.commit, r.err)
	}
	return build{filepath.Join(r.dir, "fairlead"), filepath.Join(r.dir, "adapters")}
}

func (r *release) compile(t *testing.T) error {
	source := filepath.Join(r.dir, "source")
	archive := filepath.Join(r.dir, "source.tar")
	if err := os.Mkdir(source, 0o700); err != nil {
		return err
	}
	// The flags are those of the Makefile, so that dependencies come from the build cache.
	goBuild := func(binary, pkg string) []string {
		return []string{
			"go", "-C", source, "build", "-tags", "grpcnotrace", "-trimpath", "-buildvcs=false",
			"-ldflags=-s -w -X main.commit=" + r.commit, "-o", filepath.Join(r.dir, binary), pkg,
		}
	}
	commands := [][]string{
		{"git", "-C", "../..", "archive", "-o", archive, r.commit},
		{"tar", "-x", "-f", archive, "-C", source},
		goBuild("fairlead", "./cmd/fairlead"),
	}
	for name, pkg := range r.programs {
		commands = append(commands, goBuild(filepath.Join("adapters", name), pkg))
	}
	for _, command := range commands {
		cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0") // as the Makefile builds
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", strings.Join(command, " "), err, out)
		}
	}
	return nil
}

// fleet is a cluster whose nodes can run different builds.
type fleet struct {
	*cluster.Cluster
	mu     sync.Mutex
	builds []build
}

// startFleet starts nodes that all run one build.
func startFleet(t *testing.T, nodes int, b build, options ...func(*cluster.Config)) *fleet {
	t.Helper()
	dir, err := os.MkdirTemp("", "fl-up-") // short, because of the sockets
	if err != nil {
		t.Fatal(err)
	}
	f := &fleet{builds: make([]build, nodes)}
	for i := range f.builds {
		f.builds[i] = b
	}
	cfg := cluster.Config{
		Binary: b.binary, Adapters: b.adapters, Dir: dir, Nodes: nodes,
		Wrap: func(node int, command []string) []string {
			f.mu.Lock()
			defer f.mu.Unlock()
			return append([]string{f.builds[node].binary}, command[1:]...)
		},
	}
	for _, option := range options {
		option(&cfg)
	}
	if f.Cluster, err = cluster.Start(cfg); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = f.Close()
		if !t.Failed() {
			os.RemoveAll(dir)
			return
		}
		t.Logf("the nodes' logs are in %s", dir)
		for _, n := range f.Nodes {
			if log, err := os.ReadFile(n.LogFile()); err == nil {
				lines := strings.Split(strings.TrimSpace(string(log)), "\n")
				t.Logf("--- %s\n%s", n.Name, strings.Join(lines[max(0, len(lines)-40):], "\n"))
			}
		}
	})
	return f
}

// replace shuts a node down cleanly and starts it with another build and the same data.
func (f *fleet) replace(t *testing.T, name string, b build) {
	t.Helper()
	n := f.Node(name)
	stop(t, n)
	f.set(t, name, b)
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	eventually(t, name+" is ready", func() error {
		client, err := n.Client()
		if err != nil {
			return err
		}
		defer client.Close()
		return client.Ready(t.Context())
	})
}

// set selects the build for a node's next start.
func (f *fleet) set(t *testing.T, name string, b build) {
	t.Helper()
	file := filepath.Join(f.Node(name).Dir, "node.yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for i, n := range f.Nodes {
		if n.Name == name {
			text = bytes.ReplaceAll(text, fmt.Appendf(nil, "%q", f.builds[i].adapters), fmt.Appendf(nil, "%q", b.adapters))
			f.builds[i] = b
		}
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
}
