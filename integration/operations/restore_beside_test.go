package operations

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
)

const (
	copyRuns     = "copy of this cluster is running"
	originalRuns = "the original is running"
)

// usualNodeFile writes the node file that all machines of a cluster share, apart from names and addresses.
func (m *machine) usualNodeFile(founder *machine) {
	m.automated(founder)
	m.file("node.yaml", strings.Replace(m.readFile("node.yaml"), "node: {", "node: {name: "+m.Name+", ", 1))
}

// startProduction starts a cluster that the first machine founds.
func startProduction(machines ...*machine) {
	for _, m := range machines {
		m.usualNodeFile(machines[0])
		m.startHeld()
	}
	machines[0].AwaitOutput("nothing needs attention", "status")
}

// startFlow deploys a flow, and returns a function that passes one more file through it.
func (m *machine) startFlow() (deliver func()) {
	m.folder("keeps")
	in, out := m.folder("deletes"), m.folder("out")
	m.deploy(keepAndDelete)
	sent := map[string]int{}
	return func() {
		m.t.Helper()
		name := fmt.Sprint("file", len(sent))
		sent[name] = 1
		in.put(name)
		out.counts(sent)
		in.has()
	}
}

func (m *machine) backUp() (path string) {
	m.t.Helper()
	m.Run("backup", "edi.age")
	return filepath.Join(m.Dir, "edi.age")
}

func (m *machine) logLacks(texts ...string) {
	m.t.Helper()
	for _, text := range texts {
		if strings.Contains(m.readFile("log"), text) {
			m.t.Errorf("the log of %s contains %q", m.Name, text)
		}
	}
}

func (m *machine) useRelease(r released.Release) {
	binary, adapters := r.Programs(m.t)
	m.Binary = binary
	m.Env = append(m.Env, "FAIRLEAD_NODE__ADAPTER_DIRS="+adapters)
}

func TestSingleNodeKeepsRunningBesideItsRestoredCopy(t *testing.T) {
	t.Parallel()
	production, test := newMachine(t), newMachine(t)
	startProduction(production)
	deliver := production.startFlow()
	backup := production.backUp()
	test.refuses("is reachable at "+production.Address(1), "restore", backup, "--host", "127.0.0.1")

	// The copy is restored, and elects itself, while it cannot reach production.
	production.Stop()
	test.Name = production.Name
	test.usualNodeFile(production)
	test.Run("restore", backup)
	test.startHeld()
	for range 2 {
		production.Stop()
		production.Start()
		production.AwaitOutput(copyRuns, "status")
		test.AwaitOutput(originalRuns, "status")
		deliver()
	}
	test.Stop()
	production.AwaitOutput("nothing needs attention", "status")
	production.logLacks("raft.lost", "fatal error")
	test.logLacks("raft.lost", "fatal error")
}

func TestMajorityKeepsRunningBesideItsRecoveredNode(t *testing.T) {
	t.Parallel()
	a, b, recovered := newMachine(t), newMachine(t), newMachine(t)
	startProduction(a, b, recovered)
	for _, m := range []*machine{recovered, b, a} {
		m.Stop()
	}
	recovered.Run("cluster", "recover", "-c", "node.yaml", "--confirm", "edi")
	recovered.startHeld()

	a.Start() // it meets the copy before it has a quorum
	a.AwaitOutput(copyRuns, "status")
	a.AwaitOutput("NO QUORUM", "status")
	recovered.AwaitOutput(originalRuns, "status")
	b.startHeld()
	b.AwaitOutput(copyRuns, "status")
	deliver := b.startFlow()
	deliver()
	a.logLacks("fatal error")
}

func TestClusterKeepsRunningBesideACopyOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	production, test := newMachine(t), newMachine(t)
	current := production.CLI
	production.useRelease(released.Sixth)
	startProduction(production)
	deliver := production.startFlow()
	backup := production.backUp()
	production.Stop()
	production.CLI = current
	production.startHeld()

	test.usualNodeFile(production)
	test.refuses("is reachable at "+production.Address(1), "restore", backup) // only the node file has that address
	test.useRelease(released.Sixth)
	test.Run("restore", backup)
	test.Start("FAIRLEAD_CLUSTER__JOIN=" + production.Address(0))
	production.AwaitOutput(copyRuns, "status")
	deliver()
	production.logLacks("raft.lost", "fatal error")
}
