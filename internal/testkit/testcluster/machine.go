package testcluster

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
)

// Machine is a directory and a range of ports for one node. It is for tests that set nodes up
// themselves, with commands such as `cluster join` and `restore`, or with their own node.yaml.
type Machine struct {
	// CLI runs in the machine's directory, against its node.
	CLI
	// Name is the node name that Create uses. The default is unique.
	Name string
	// Port is the first of five ports: gossip, cluster, HTTP, queue server and queue clients.
	Port int

	node *exec.Cmd // nil if not running
}

// NewMachine returns an empty machine. Its node is stopped when the test ends.
func NewMachine(t testing.TB) *Machine {
	t.Helper()
	skipIfShort(t)
	Reserve(t)
	port, release, err := freeport.Take(5)
	must(t, err)
	t.Cleanup(release)
	m := &Machine{CLI: NewCLI(t, TempDir(t)), Name: "node-" + strconv.Itoa(port), Port: port}
	m.Env = []string{"FAIRLEAD_NODE__ADAPTER_DIRS=" + Current(t).Adapters, "FAIRLEAD_ADDRESS=unix:" + m.Socket()}
	LogOnFailure(t, m.LogFile())
	t.Cleanup(func() { m.stop(syscall.SIGTERM, syscall.SIGINT) }) // a second signal skips draining
	return m
}

// Address returns the address of the port at an offset from Port.
func (m *Machine) Address(offset int) string { return "127.0.0.1:" + strconv.Itoa(m.Port+offset) }

// Socket returns the path of the node's API socket.
func (m *Machine) Socket() string { return filepath.Join(m.Dir, "data", "fairlead.sock") }

// LogFile returns the path of the node's log.
func (m *Machine) LogFile() string { return filepath.Join(m.Dir, "log") }

// Create runs a command that writes node.yaml, adding the machine's name and address.
func (m *Machine) Create(args ...string) {
	m.t.Helper()
	m.Run(slices.Concat(args, []string{"--host", "127.0.0.1", "--port", strconv.Itoa(m.Port), "--node", m.Name})...)
}

// Init creates the first node of a cluster with a long lease.
func (m *Machine) Init(cluster string) {
	m.t.Helper()
	m.Create("cluster", "init", cluster, "--profile", LongLeaseProfile)
}

// Start starts the node from node.yaml, with additional environment variables. It does not wait.
func (m *Machine) Start(env ...string) {
	m.t.Helper()
	log, err := os.OpenFile(m.LogFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(m.t, err)
	defer log.Close()
	node := m.command(context.Background(), "run", "-c", "node.yaml")
	node.Env, node.Stdout, node.Stderr = append(node.Env, env...), log, log
	must(m.t, node.Start())
	m.node = node
}

// Stop shuts the node down cleanly, if it is running, and waits for it to exit.
func (m *Machine) Stop() { m.stop(syscall.SIGTERM) }

func (m *Machine) stop(signals ...os.Signal) {
	node := m.node
	if node == nil {
		return
	}
	m.node = nil
	for _, s := range signals {
		_ = node.Process.Signal(s)
	}
	kill := time.AfterFunc(Timeout, func() { _ = node.Process.Kill() })
	_ = node.Wait()
	if !kill.Stop() {
		m.t.Errorf("%s was still running %v after SIGTERM", m.Name, Timeout)
	}
}
