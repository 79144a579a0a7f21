package shares

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/guest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const (
	nodeOnShare = `
node: {name: a, data_dir: %s}
listen: {gossip: %q, cluster: %q, http: %q, socket: %s}
cluster: {name: edi, bootstrap_expect: 1, profile: wan}
`
	localPlan = `
receive_locations:
  inbox: {adapter: file, endpoint: {directory: %s, stable_for: 0s}, schedule: {every: 1s}, to: [outbox]}
send_ports:
  outbox: {adapter: file, endpoint: {directory: %s}}
`
)

func machineOnShare(t *testing.T, s *guest.Share) *testcluster.Machine {
	t.Helper()
	dataDir := s.Client(t, "node-a").Path("data")
	m := testcluster.NewMachine(t)
	must(t, os.Mkdir(filepath.Dir(m.Socket()), 0o700))
	file := fmt.Sprintf(nodeOnShare, dataDir, m.Address(0), m.Address(1), m.Address(2), m.Socket())
	must(t, os.WriteFile(filepath.Join(m.Dir, "node.yaml"), []byte(file), 0o600))
	return m
}

func TestDataDirOnNFSSurvivesARestart(t *testing.T) {
	guest.Run(t, guest.NFS4, func(t *testing.T, s *guest.Share) {
		m := machineOnShare(t, s)
		adapters := "FAIRLEAD_NODE__ADAPTER_DIRS=" + testcluster.AdapterDir(t, "file")
		in, out := t.TempDir(), t.TempDir()
		must(t, os.WriteFile(filepath.Join(m.Dir, "app.yaml"), fmt.Appendf(nil, localPlan, in, out), 0o600))
		m.Start(adapters)
		m.AwaitSuccess("deploy", "app.yaml")
		m.Stop()
		m.Start(adapters)
		must(t, testcluster.PutFile(filepath.Join(in, "order"), []byte("1"), 0o600))
		testcluster.AwaitFiles(t, out, 1)
	})
}

func TestDataDirOnSMBIsRefused(t *testing.T) {
	guest.Run(t, guest.SMB, func(t *testing.T, s *guest.Share) {
		out, err := machineOnShare(t, s).Try("run", "-c", "node.yaml")
		if err == nil || !strings.Contains(fmt.Sprint(out, err), "is on the SMB share") {
			t.Errorf("got %v, want a refusal:\n%s", err, out)
		}
		if _, err := os.Stat(s.Path("data", "identity")); err == nil {
			t.Error("the node's key is on the share")
		}
	})
}
