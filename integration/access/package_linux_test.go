package access

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/internal/await"
	"github.com/fairlead-io/fairlead/internal/freeport"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// The node of a new package installation has no tls section, and is closed to local users anyway.
func TestThePackagedNodeIsClosed(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the built binaries")
	}
	dir, err := os.MkdirTemp("", "fl-") // short, because of the socket
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	port, release, err := freeport.Take(3)
	check(t, err)
	t.Cleanup(release)
	gossip, peers, web := fmt.Sprint("127.0.0.1:", port), fmt.Sprint("127.0.0.1:", port+1), fmt.Sprint("127.0.0.1:", port+2)
	cmd := exec.Command(filepath.Join(binaries(t), "fairlead"), "run", "-c", "../../packaging/node.yaml")
	cmd.Env = append(os.Environ(), "FAIRLEAD_NODE__NAME=single", "FAIRLEAD_NODE__DATA_DIR="+dir, "FAIRLEAD_LISTEN__SOCKET="+dir+"/s",
		"FAIRLEAD_CLUSTER__PROFILE=local", "FAIRLEAD_LISTEN__GOSSIP="+gossip, "FAIRLEAD_LISTEN__CLUSTER="+peers, "FAIRLEAD_LISTEN__HTTP="+web)
	cmd.Stderr = t.Output()
	check(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait() // the guardian limits the time
	})
	node, err := api.Dial("unix:" + dir + "/s")
	check(t, err)
	defer node.Close()
	await.Until(t, "the node has a quorum", func() bool {
		s, err := node.Status(t.Context())
		return err == nil && s.Cluster.Quorum
	})
	await.Until(t, "the cluster port requires a certificate", func() bool { return strings.HasPrefix(probe(t, peers, ""), "mutual TLS") })
	await.Until(t, "the HTTP port is probed", func() bool { return probe(t, web, "") == "HTTP" })
	if joins(t, "fairlead", gossip) {
		t.Error("the node gossips without a key")
	}
}
