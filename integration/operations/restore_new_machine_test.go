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
	for i, key := range []string{"GOSSIP", "CLUSTER", "HTTP"} { // instead of the default ports
		t.Setenv("FAIRLEAD_LISTEN__"+key, "127.0.0.1:"+strconv.Itoa(m.port+i))
	}
	m.startHeld()
	for _, key := range []string{"GOSSIP", "CLUSTER", "HTTP"} {
		t.Setenv("FAIRLEAD_LISTEN__"+key, "")
	}
	return m
}

func TestRestoreOnNewMachineKeepsSecurity(t *testing.T) {
	old := newMachine(t)
	old.make("cluster", "init", "edi", "--host", "127.0.0.1")
	old.file("node.yaml", old.readFile("node.yaml")+"notify: {url: 'http://127.0.0.1:"+strconv.Itoa(old.port+2)+"/hook'}\n")
	old.startHeld()
	old.run("cluster", "set", "queue_server.max_bytes=100000000")
	old.run("token", "make", "night", "--role", "operator")
	old.run("token", "make", "leaked", "--role", "admin")
	old.run("backup", "edi.age")
	old.stop()

	m := installed(t)
	restore := []string{"restore", filepath.Join(old.dir, "edi.age"), "--host", "127.0.0.1", "--port", strconv.Itoa(m.port), "--revoke-token", "leaked"}
	m.stop()
	printed := m.run(restore...)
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
	m.awaitOutput("notify.url", "cluster", "settings")
	m.awaitOutput("queue_server.max_bytes", "cluster", "settings")
	if tokens := m.run("token", "list"); !strings.Contains(tokens, "night") || strings.Contains(tokens, "leaked") {
		t.Errorf("tokens after the restore:\n%s", tokens)
	}
}

func TestBackupWithoutCARestoresWithoutNodeFile(t *testing.T) {
	old := installed(t)
	old.deploy(`hosts: {files: {clustered: true}}`)
	old.run("backup", "edi.age")
	old.stop()
	backup := filepath.Join(old.dir, "edi.age")
	old.refuses("move the raft directory", "restore", backup) // a ledger with a deployment stays

	m := newMachine(t)
	m.make("restore", backup, "--host", "127.0.0.1")
	m.startHeld()
	if status := m.firstAnswer(); status != http.StatusUnauthorized {
		t.Errorf("an anonymous request gets %d", status)
	}
	m.awaitOutput("deployment 1", "status")
	m.awaitOutput("fairlead cluster join", "cluster", "token")
}

// Files that appear after the node has started, and are not yet stable when the command runs, count.
func TestReleaseAsDeliveredCoversAllSourceItems(t *testing.T) {
	m := newMachine(t)
	m.make("cluster", "init", "edi", "--host", "127.0.0.1")
	m.startHeld()
	keeps, deletes, out := m.folder("keeps"), m.folder("deletes"), m.folder("out")
	m.deploy(strings.ReplaceAll(keepAndDelete, "stable_for: 0s", "stable_for: 2s"))
	m.run("backup", "edi.age")
	m.stop()
	if err := os.RemoveAll(filepath.Join(m.dir, "data")); err != nil {
		t.Fatal(err)
	}
	m.run("restore", "edi.age")
	m.startHeld()
	dryRun := []string{"location", "release", "--all", "--as", "delivered", "--dry-run"}
	m.awaitOutput("deletes: 0 items", dryRun...)
	m.awaitOutput("keeps: 0 items", dryRun...)

	deletes.put("d1")
	if printed := m.run(dryRun...); !strings.Contains(printed, "deletes: 1 item to treat as delivered, 1 of them to delete or move") || !strings.Contains(printed, "d1") {
		t.Errorf("the dry run prints:\n%s", printed)
	}
	deletes.has("d1")
	keeps.put("k1")
	deletes.put("d2")
	if printed := m.run("location", "release", "--all", "--as", "delivered"); !strings.Contains(printed, "k1") || !strings.Contains(printed, "d2") {
		t.Errorf("the release does not list its items:\n%s", printed)
	}
	m.awaitOutput("keeps: existing items were marked as delivered", "events")
	m.awaitOutput("deletes: existing items were marked as delivered", "events")
	keeps.put("k2")
	deletes.put("d3")
	out.counts(map[string]int{"k2": 1, "d3": 1})
	deletes.has()
}
