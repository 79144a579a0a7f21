package operations

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const onlyTwoNodes = "the cluster has only two nodes"

// After cluster recover, the other nodes join with an empty folder for the ledger. They keep the
// rest of the data directory: their certificates, and content that exists nowhere else.
func TestNodesRejoinRecoveredCluster(t *testing.T) {
	lost, left := newMachine(t), newMachine(t)
	lost.make("cluster", "init", "edi", "--host", "127.0.0.1", "--profile", "local")
	lost.start()
	join := strings.Fields(lost.run("cluster", "token"))
	left.make(append(join[1:5], "--host", "127.0.0.1")...)
	left.startNode()
	left.awaitOutput(onlyTwoNodes, "status")
	for _, name := range []string{"keeps", "deletes", "out"} {
		left.folder(name)
	}
	left.deploy(keepAndDelete)
	lost.stop()
	left.stop()

	left.run("cluster", "recover", "-c", "node.yaml", "--confirm", "edi")
	left.start()
	lost.startNode()
	const remedy = "mv raft raft.lost"
	until(t, func() string {
		if log, _ := os.ReadFile(filepath.Join(lost.dir, "log")); strings.Contains(string(log), remedy) {
			return ""
		}
		return "the log of the other node does not say " + remedy
	})
	lost.stop()
	data := filepath.Join(lost.dir, "data")
	if err := os.Rename(filepath.Join(data, "raft"), filepath.Join(data, "raft.lost")); err != nil {
		t.Fatal(err)
	}
	lost.startNode()
	lost.awaitOutput("deployment 1", "status")
	lost.awaitOutput(onlyTwoNodes, "status")
}
