package access

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// The node of a new package installation has no tls section, and is closed to local users anyway.
func TestThePackagedNodeIsClosed(t *testing.T) {
	t.Parallel()
	m := testcluster.NewMachine(t)
	packaged, err := os.ReadFile("../../packaging/node.yaml")
	check(t, err)
	check(t, os.WriteFile(filepath.Join(m.Dir, "node.yaml"), packaged, 0o600))
	gossip, peers, web := m.Address(0), m.Address(1), m.Address(2)
	m.Start("FAIRLEAD_NODE__NAME=single", "FAIRLEAD_NODE__DATA_DIR="+filepath.Join(m.Dir, "data"), "FAIRLEAD_LISTEN__SOCKET="+m.Socket(),
		"FAIRLEAD_CLUSTER__PROFILE="+testcluster.LongLeaseProfile,
		"FAIRLEAD_LISTEN__GOSSIP="+gossip, "FAIRLEAD_LISTEN__CLUSTER="+peers, "FAIRLEAD_LISTEN__HTTP="+web)
	node, err := api.Dial("unix:" + m.Socket())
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
