package operations

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// automated writes the node file of a cluster that forms by itself. It has no node name.
func (m *machine) automated(founder *machine) {
	m.noError(os.WriteFile(filepath.Join(m.Dir, "secret"), []byte("Zm9yLXRlc3RzLW9ubHktMDEyMzQ1Njc4OWFiY2RlZmc="), 0o600))
	m.file("node.yaml", fmt.Sprintf(`
node: {data_dir: DIR/data}
listen: {gossip: %q, cluster: %q, http: %q, socket: DIR/data/fairlead.sock}
cluster: {name: edi, secret: "${file:DIR/secret}", founders: [%q], profile: %s}
`, m.Address(0), m.Address(1), m.Address(2), founder.Address(1), testcluster.LongLeaseProfile))
}

func TestRestoreReplacesTheEmptyClusterOfARebuiltMachine(t *testing.T) {
	t.Parallel()
	m, second := newMachine(t), newMachine(t)
	m.automated(m)
	m.startHeld()
	m.deploy(`hosts: {files: {clustered: true}}`)
	m.Run("backup", "edi.age")
	ca := m.readFile("data/tls/ca.pem")
	m.Stop()
	m.noError(os.RemoveAll(filepath.Join(m.Dir, "data")))
	m.startHeld()
	m.Stop()
	emptyCA := m.readFile("data/tls/ca.pem")
	m.noError(os.Rename(filepath.Join(m.Dir, "edi.age"), filepath.Join(m.Dir, "data", "edi.age")))

	m.Run("restore", "data/edi.age")
	for _, name := range []string{"raft", "tls", "identity"} {
		if aside, _ := filepath.Glob(filepath.Join(m.Dir, "data", "replaced-*", name)); len(aside) != 1 {
			t.Errorf("%s was not moved aside", name)
		}
	}
	if m.readFile("data/tls/ca.pem") != ca {
		t.Error("the node does not have the backup's CA")
	}

	// An operator has moved only the ledger away.
	m.noError(os.RemoveAll(filepath.Join(m.Dir, "data", "raft")))
	m.noError(os.WriteFile(filepath.Join(m.Dir, "data", "tls", "ca.pem"), []byte(emptyCA), 0o600))
	m.Run("restore", "data/edi.age")
	m.startHeld()
	second.automated(m)
	second.Start("FAIRLEAD_NODE__NAME=second")
	second.AwaitOutput("deployment 1", "status")
}

// The first start has another name than the host, as it would before the machine is renamed.
func TestNodeKeepsItsNameOnARenamedMachine(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.automated(m)
	m.startHeld("FAIRLEAD_NODE__NAME=template")
	m.AwaitOutput("nothing needs attention", "status")
	m.Stop()

	m.Start("FAIRLEAD_NODE__NAME=mistyped")
	await.Until(t, "the log has the right name", func() bool { return strings.Contains(m.readFile("log"), "remove node.name or set it to template") })
	m.Stop()
	for range 2 {
		m.startHealthy()
		m.AwaitOutput("alive", "node", "show", "template")
		m.Stop()
		m.noError(os.Remove(filepath.Join(m.Dir, "data", "raft", "name"))) // as in a directory of 0.5.0
	}
}
