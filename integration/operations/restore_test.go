package operations

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// keepAndDelete reads two folders, one of which keeps delivered files.
const keepAndDelete = `
hosts: {files: {clustered: true}}
receive_locations:
  keeps:
    {host: files, adapter: file, endpoint: {directory: DIR/keeps, stable_for: 0s, after_delivery: keep}, schedule: {every: 100ms}, to: [out]}
  deletes:
    {host: files, adapter: file, endpoint: {directory: DIR/deletes, stable_for: 0s}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: files, adapter: file, endpoint: {directory: DIR/out, name: "{{file.name}}-{{fairlead.id}}"}}
`

// After all disks are lost, a backup restores the cluster. Nothing is resent: neither items
// delivered before the backup, nor items delivered after it that are still at their source.
func TestRestoreCausesNoDuplicates(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.Init("edi")
	m.startHealthy()
	keeps, deletes, out := m.folder("keeps"), m.folder("deletes"), m.folder("out")
	m.deploy(keepAndDelete)
	m.Run("secret", "set", "partner", m.file("canary", "canary-91bc"))

	keeps.put("k1")
	deletes.put("d1")
	out.counts(map[string]int{"k1": 1, "d1": 1})
	deletes.has()
	m.Run("backup", "edi.age")
	backup, err := os.ReadFile(filepath.Join(m.Dir, "edi.age"))
	if err != nil {
		t.Fatal(err)
	}
	m.unseen("canary-91bc", backup)
	m.unseen("receive_locations", backup)
	keeps.put("k2")
	deletes.put("d2")
	out.counts(map[string]int{"k1": 1, "d1": 1, "k2": 1, "d2": 1})
	deletes.has()

	m.Stop()
	for _, lost := range []string{"data", "node.yaml"} {
		if err := os.RemoveAll(filepath.Join(m.Dir, lost)); err != nil {
			t.Fatal(err)
		}
	}
	deletes.put("d3") // arrives while the cluster is down
	m.Create("restore", "edi.age")
	m.startHeld()
	m.AwaitOutput("location keeps is not receiving", "status")
	m.AwaitOutput("the ledger was restored from the backup of", "status")
	m.AwaitOutput("fairlead location release --all --stopped-at TIME", "status")
	m.AwaitOutput("partner", "secret", "list")

	m.Run("location", "release", "deletes", "--as", "new")
	out.counts(map[string]int{"k1": 1, "d1": 1, "k2": 1, "d2": 1, "d3": 1})
	deletes.has()
	m.Run("location", "release", "--all", "--as", "delivered")
	m.AwaitOutput("existing items were marked as delivered", "events")
	keeps.put("k3")
	out.counts(map[string]int{"k1": 1, "d1": 1, "k2": 1, "d2": 1, "d3": 1, "k3": 1})
	keeps.has("k1", "k2", "k3")
	m.AwaitOutput("nothing needs attention", "status")

	// The restored state survives a restart.
	m.Stop()
	m.startHealthy()
	keeps.put("k4")
	out.counts(map[string]int{"k1": 1, "d1": 1, "k2": 1, "d2": 1, "d3": 1, "k3": 1, "k4": 1})

	if text, err := m.Try("restore", "edi.age"); err == nil {
		t.Errorf("restore overwrote an existing cluster: %s", text)
	}
}

// A file that is released as delivered stays at its source until an operator discards it.
func TestReleaseAsDeliveredRemovesNothing(t *testing.T) {
	t.Parallel()
	shared := strings.NewReplacer("clustered: true", "clustered: false", "DIR/deletes,", "DIR/deletes, claim: true,", "after_delivery: keep", "claim: true")
	t.Run("clustered", func(t *testing.T) { releaseAsDelivered(t, keepAndDelete) })
	t.Run("on every node", func(t *testing.T) { releaseAsDelivered(t, shared.Replace(keepAndDelete)) })
}

func releaseAsDelivered(t *testing.T, deployment string) {
	t.Parallel()
	m := newMachine(t)
	m.Init("edi")
	m.startHealthy()
	keeps, deletes, out := m.folder("keeps"), m.folder("deletes"), m.folder("out")
	m.deploy(deployment)
	keeps.put("k1")
	out.counts(map[string]int{"k1": 1})
	m.Run("backup", "edi.age")
	m.Stop()
	if err := os.RemoveAll(filepath.Join(m.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	deletes.put("d1") // simulates a file that the failure prevented from being removed
	m.Run("restore", "edi.age", "-c", "node.yaml")
	m.startHeld()
	m.AwaitOutput("location deletes is not receiving", "status")
	m.Run("location", "release", "deletes", "keeps", "--as", "delivered")
	m.AwaitOutput("deletes: existing items were marked as delivered", "events")
	deletes.put("d2")
	out.counts(map[string]int{"k1": 1, "d2": 1})
	deletes.has("d1")
	m.AwaitOutput("d1", "message", "list", "--state", "suspended")
	m.Run("message", "discard", "--all", "--yes")
	deletes.has()
}
