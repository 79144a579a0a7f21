package operations

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const onlyTwoNodes = "the cluster has only two nodes"

// After cluster recover, the other nodes join with an empty folder for the ledger. They keep the
// rest of the data directory: their certificates, and content that exists nowhere else.
func TestNodesRejoinRecoveredCluster(t *testing.T) {
	t.Parallel()
	lost, left := newMachine(t), newMachine(t)
	lost.Init("edi")
	lost.startHealthy()
	join := strings.Fields(lost.Run("cluster", "token"))
	left.Create(join[1:5]...)
	left.Start()
	left.AwaitOutput(onlyTwoNodes, "status")
	for _, name := range []string{"keeps", "deletes", "out"} {
		left.folder(name)
	}
	left.deploy(keepAndDelete)
	lost.Stop()
	left.Stop()

	left.Run("cluster", "recover", "-c", "node.yaml", "--confirm", "edi")
	left.startHealthy()
	left.Run("location", "stop", "deletes") // only the old node could pick up this file
	left.folder("deletes").put("waits")
	lost.Start()
	const remedy = "mv raft raft.lost"
	await.Success(t, testcluster.Timeout, func() error {
		if log, _ := os.ReadFile(filepath.Join(lost.Dir, "log")); strings.Contains(string(log), remedy) {
			return nil
		}
		return errors.New("the log of the other node does not say " + remedy)
	})
	left.AwaitOutput(originalRuns, "status")
	left.folder("deletes").has("waits")
	left.folder("out").has()
	lost.Stop()
	data := filepath.Join(lost.Dir, "data")
	if err := os.Rename(filepath.Join(data, "raft"), filepath.Join(data, "raft.lost")); err != nil {
		t.Fatal(err)
	}
	lost.Start()
	lost.AwaitOutput("deployment 1", "status")
	lost.AwaitOutput(onlyTwoNodes, "status")
	if status, _ := left.Try("status"); strings.Contains(status, originalRuns) {
		t.Errorf("the old node has rejoined, but the status is: %s", status)
	}
}
