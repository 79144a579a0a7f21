package operations

import (
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// installed returns a machine on which the package is installed and its node is running.
func installed(t *testing.T) *machine {
	t.Helper()
	m := newMachine(t)
	packaged, err := os.ReadFile("../../packaging/node.yaml")
	if err != nil {
		t.Fatal(err)
	}
	m.file("node.yaml", strings.NewReplacer("/var/lib/fairlead", "DIR/data", "\nlisten:\n", "\nlisten:\n  socket: DIR/data/fairlead.sock\n").Replace(string(packaged)))
	// Avoid the default ports.
	m.startHeld("FAIRLEAD_LISTEN__GOSSIP="+m.Address(0), "FAIRLEAD_LISTEN__CLUSTER="+m.Address(1), "FAIRLEAD_LISTEN__HTTP="+m.Address(2))
	return m
}

func TestRestoreOnNewMachineKeepsSecurity(t *testing.T) {
	t.Parallel()
	old := newMachine(t)
	old.Init("edi")
	old.file("node.yaml", old.readFile("node.yaml")+"notify: {url: 'http://127.0.0.1:"+strconv.Itoa(old.Port+2)+"/hook'}\n")
	old.startHeld()
	old.Run("cluster", "set", "queue_server.max_bytes=100000000")
	old.Run("token", "make", "night", "--role", "operator")
	old.Run("token", "make", "leaked", "--role", "admin")
	old.Run("backup", "edi.age")
	old.Stop()

	m := installed(t)
	restore := []string{"restore", filepath.Join(old.Dir, "edi.age"), "--host", "127.0.0.1", "--port", strconv.Itoa(m.Port), "--revoke-token", "leaked"}
	m.Stop()
	printed := m.Run(restore...)
	if !strings.Contains(printed, "night") || strings.Contains(printed, "leaked") {
		t.Errorf("restore does not list exactly the restored tokens:\n%s", printed)
	}
	if m.readFile("data/tls/ca.pem") != old.readFile("data/tls/ca.pem") || !strings.Contains(m.readFile("node.yaml"), "tls/ca.pem") {
		t.Errorf("the node does not use the cluster's CA:\n%s", m.readFile("node.yaml"))
	}
	m.startHeld()
	if status := m.firstAnswer(); status != http.StatusUnauthorized {
		t.Errorf("an anonymous request gets %d", status)
	}
	m.AwaitOutput("notify.url", "cluster", "settings")
	m.AwaitOutput("queue_server.max_bytes", "cluster", "settings")
	if tokens := m.Run("token", "list"); !strings.Contains(tokens, "night") || strings.Contains(tokens, "leaked") {
		t.Errorf("tokens after the restore:\n%s", tokens)
	}
}

func TestBackupWithoutCARestoresWithoutNodeFile(t *testing.T) {
	t.Parallel()
	old := installed(t)
	old.deploy(`hosts: {files: {clustered: true}}`)
	old.Run("backup", "edi.age")
	old.Stop()
	backup := filepath.Join(old.Dir, "edi.age")
	old.refuses("already contains a ledger", "restore", backup) // a ledger with a deployment stays

	m := newMachine(t)
	m.Create("restore", backup)
	m.startHeld()
	if status := m.firstAnswer(); status != http.StatusUnauthorized {
		t.Errorf("an anonymous request gets %d", status)
	}
	m.AwaitOutput("deployment 1", "status")
	m.AwaitOutput("fairlead cluster join", "cluster", "token")
}

// Files that appear after the node has started, and are not yet stable when the command runs, count.
func TestReleaseAsDeliveredCoversAllSourceItems(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.Init("edi")
	m.startHeld()
	keeps, deletes, out := m.folder("keeps"), m.folder("deletes"), m.folder("out")
	m.deploy(strings.ReplaceAll(keepAndDelete, "stable_for: 0s", "stable_for: 2s"))
	m.Run("backup", "edi.age")
	m.Stop()
	if err := os.RemoveAll(filepath.Join(m.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	m.Run("restore", "edi.age")
	m.startHeld()
	dryRun := []string{"location", "release", "--all", "--as", "delivered", "--dry-run"}
	m.AwaitOutput("deletes: 0 items", dryRun...)
	m.AwaitOutput("keeps: 0 items", dryRun...)

	deletes.put("d1")
	if printed := m.Run(dryRun...); !strings.Contains(printed, "deletes: 1 item to treat as delivered, 1 of them to suspend") || !strings.Contains(printed, "d1") {
		t.Errorf("the dry run prints:\n%s", printed)
	}
	deletes.has("d1")
	keeps.put("k1")
	deletes.put("d2")
	if printed := m.Run("location", "release", "--all", "--as", "delivered"); !strings.Contains(printed, "k1") || !strings.Contains(printed, "d2") {
		t.Errorf("the release does not list its items:\n%s", printed)
	}
	m.AwaitOutput("keeps: existing items were marked as delivered", "events")
	m.AwaitOutput("deletes: existing items were marked as delivered", "events")
	keeps.put("k2")
	deletes.put("d3")
	out.counts(map[string]int{"k2": 1, "d3": 1})
	deletes.has("d1", "d2")
}
