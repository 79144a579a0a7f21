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

func TestThePackagedNodeIsClosed(t *testing.T) {
	t.Parallel()
	packaged, err := os.ReadFile("../../packaging/node.yaml")
	check(t, err)
	startClosed(t, string(packaged))
}

func TestAHandwrittenNodeIsClosed(t *testing.T) {
	t.Parallel()
	node := startClosed(t, "cluster: {name: fairlead}")
	const deployment = `
send_ports:
  out: {adapter: http, endpoint: {url: "https://127.0.0.1:1", auth: bearer, token_command: [/bin/echo]}}
`
	_, err := node.Deploy(t.Context(), api.DeployRequest{Name: "app.yaml", Source: deployment})
	refused(t, err, "set secrets.command_dir")
}

// startClosed starts a single node without a tls section, and checks that it is closed to local users.
func startClosed(t *testing.T, file string) *api.Client {
	m := testcluster.NewMachine(t)
	check(t, os.WriteFile(filepath.Join(m.Dir, "node.yaml"), []byte(file), 0o600))
	gossip, peers, web := m.Address(0), m.Address(1), m.Address(2)
	m.Start("FAIRLEAD_NODE__NAME=single", "FAIRLEAD_NODE__DATA_DIR="+filepath.Join(m.Dir, "data"), "FAIRLEAD_LISTEN__SOCKET="+m.Socket(),
		"FAIRLEAD_CLUSTER__PROFILE="+testcluster.LongLeaseProfile,
		"FAIRLEAD_LISTEN__GOSSIP="+gossip, "FAIRLEAD_LISTEN__CLUSTER="+peers, "FAIRLEAD_LISTEN__HTTP="+web)
	node, err := api.Dial("unix:" + m.Socket())
	check(t, err)
	t.Cleanup(node.Close)
	await.Until(t, "the node has a quorum", func() bool {
		s, err := node.Status(t.Context())
		return err == nil && s.Cluster.Quorum
	})
	await.Until(t, "the cluster port requires a certificate", func() bool { return strings.HasPrefix(probe(t, peers, ""), "mutual TLS") })
	await.Until(t, "the HTTP port is probed", func() bool { return probe(t, web, "") == "HTTP" })
	if joins(t, "fairlead", gossip) {
		t.Error("the node gossips without a key")
	}
	return node
}
