package operations

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/freeport"
)

// machine simulates a machine with at most one node. Its directory path is short enough for Unix
// sockets.
type machine struct {
	t    testing.TB
	dir  string
	port int
	node *exec.Cmd // nil if not running
}

func programs(t testing.TB) string {
	t.Helper()
	bin, err := filepath.Abs("../../bin")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(bin, "fairlead")); err != nil {
		t.Fatal("bin/fairlead is missing: run `make` first (`make test` does)")
	}
	return bin
}

func newMachine(t testing.TB) *machine {
	t.Helper()
	port, release, err := freeport.Take(5) // gossip, cluster, HTTP and the queue server
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	dir, err := os.MkdirTemp("", "fl-")
	if err != nil {
		t.Fatal(err)
	}
	m := &machine{t: t, dir: dir, port: port}
	t.Cleanup(func() {
		m.stop()
		if t.Failed() {
			log, _ := os.ReadFile(filepath.Join(dir, "log"))
			t.Logf("log of %s:\n%s", dir, log[max(0, len(log)-5000):])
		}
		os.RemoveAll(dir)
	})
	return m
}

func (m *machine) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	bin := programs(m.t)
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = m.dir
	cmd.Env = append(os.Environ(),
		"PATH="+bin+":"+os.Getenv("PATH"), "FAIRLEAD_NODE__ADAPTER_DIRS="+filepath.Join(bin, "adapters"),
		"FAIRLEAD_ADDRESS=unix:"+filepath.Join(m.dir, "data", "fairlead.sock"), "FAIRLEAD_PASSPHRASE=correct horse",
	)
	return cmd
}

// try runs a fairlead command.
func (m *machine) try(args ...string) (output string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	out, err := m.command(ctx, filepath.Join(programs(m.t), "fairlead"), args...).CombinedOutput()
	return string(out), err
}

// run is try for a command that has to succeed.
func (m *machine) run(args ...string) string {
	m.t.Helper()
	out, err := m.try(args...)
	if err != nil {
		m.t.Fatalf("fairlead %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// make runs a command that creates a node on this machine.
func (m *machine) make(args ...string) {
	m.t.Helper()
	m.run(append(args, "--port", strconv.Itoa(m.port), "--node", "node-"+filepath.Base(m.dir)[3:])...)
}

func (m *machine) start() {
	m.t.Helper()
	m.startNode()
	m.awaitOutput("nothing needs attention", "status")
}

func (m *machine) startNode() {
	m.t.Helper()
	log, err := os.OpenFile(filepath.Join(m.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		m.t.Fatal(err)
	}
	defer log.Close()
	m.node = m.command(context.Background(), filepath.Join(programs(m.t), "fairlead"), "run", "-c", "node.yaml")
	m.node.Stdout, m.node.Stderr = log, log
	if err := m.node.Start(); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) stop() {
	if m.node == nil {
		return
	}
	_ = m.node.Process.Signal(syscall.SIGTERM)
	_ = m.node.Wait() // the guardian enforces a shutdown timeout
	m.node = nil
}

// awaitOutput waits until a command's output contains the text.
func (m *machine) awaitOutput(text string, args ...string) {
	m.t.Helper()
	out := ""
	until(m.t, func() string {
		if out, _ = m.try(args...); strings.Contains(out, text) {
			return ""
		}
		return "fairlead " + strings.Join(args, " ") + " does not print " + text + "; got:\n" + out
	})
}

// until waits until missing returns nothing.
func until(t testing.TB, missing func() string) {
	t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		what := missing()
		if what == "" {
			return
		}
		if time.Now().After(end) {
			t.Fatal("after a minute: " + what)
		}
	}
}

// folder is a partner's directory.
type folder struct {
	t   testing.TB
	dir string
}

func (m *machine) folder(name string) folder {
	m.t.Helper()
	dir := filepath.Join(m.dir, name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		m.t.Fatal(err)
	}
	return folder{m.t, dir}
}

func (f folder) put(names ...string) {
	f.t.Helper()
	for _, name := range names {
		if err := os.WriteFile(filepath.Join(f.dir, name), []byte("content of "+name), 0o644); err != nil {
			f.t.Fatal(err)
		}
	}
}

func (f folder) list() string {
	f.t.Helper()
	entries, err := os.ReadDir(f.dir)
	if err != nil {
		f.t.Fatal(err)
	}
	var names []string
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			names = append(names, e.Name())
		}
	}
	return strings.Join(names, " ")
}

// has waits until the folder contains exactly these names.
func (f folder) has(names ...string) {
	f.t.Helper()
	want := strings.Join(names, " ")
	until(f.t, func() string {
		if got := f.list(); got != want {
			return filepath.Base(f.dir) + " has " + got + ", want " + want
		}
		return ""
	})
}

// unseen fails the test if data contains the text.
func (m *machine) unseen(text string, data []byte) {
	m.t.Helper()
	if bytes.Contains(data, []byte(text)) {
		m.t.Errorf("%q appears in plain text", text)
	}
}

// file writes a file on the machine, in which DIR stands for its directory.
func (m *machine) file(name, text string) string {
	m.t.Helper()
	path := filepath.Join(m.dir, name)
	if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "DIR", m.dir)), 0o600); err != nil {
		m.t.Fatal(err)
	}
	return path
}

func (m *machine) deploy(text string) {
	m.t.Helper()
	m.run("deploy", m.file("app.yaml", text))
}

// counts waits for each item to arrive, and fails if one arrives more often than wanted. The
// port names files ITEM-ID.
func (f folder) counts(want map[string]int) {
	f.t.Helper()
	until(f.t, func() string {
		got := map[string]int{}
		for _, name := range strings.Fields(f.list()) {
			item, _, _ := strings.Cut(name, "-")
			if got[item]++; got[item] > want[item] {
				f.t.Fatalf("%s arrived %d times, want %d", item, got[item], want[item])
			}
		}
		for item, n := range want {
			if got[item] != n {
				return item + " has not arrived"
			}
		}
		return ""
	})
}

// startHeld is start for a node whose locations wait for a decision.
func (m *machine) startHeld() {
	m.t.Helper()
	m.startNode()
	m.awaitOutput("quorum, leader", "status")
}
