package queues

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const foldersThroughQueue = `
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [queue]}
  queue: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: orders}, to: [out]}
send_ports:
  queue: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: orders}}
  out: {host: h, adapter: file, endpoint: {directory: DIR/out}}
`

// pass sends one file through foldersThroughQueue.
func (s *site) pass(content string) {
	s.t.Helper()
	s.write("in/"+content, content)
	s.awaitDelivery(content)
}

func TestNodesRunTheLoadedProgramsAfterTheirFilesChange(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("slow: starts real nodes")
	}
	installed := testcluster.AdapterDir(t, "file", "queue")
	build := testcluster.Build{Binary: testcluster.Current(t).Binary, Adapters: installed}
	withCopies := func(cfg *cluster.Config) {
		cfg.Wrap = func(_ int, command []string) []string {
			return append([]string{"env", "FAIRLEAD_ADAPTER_COPIES=on"}, command...)
		}
	}
	s := newSite(t, testcluster.Start(t, 3, testcluster.WithBuild(build), withCopies, testcluster.QueueServers), "in", "out")
	s.deploy(foldersThroughQueue)
	s.pass("before")
	s.awaitRedundancy("orders")

	if err := os.RemoveAll(installed); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(installed, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(installed, "fairlead-adapter-file"), []byte("half of a new version"), 0o755); err != nil {
		t.Fatal(err)
	}
	// Every adapter and queue server has to start again, including the warm standbys.
	for _, n := range s.Nodes {
		if _, err := n.SignalParts(syscall.SIGKILL, cluster.Plugin, cluster.QueueServer); err != nil {
			t.Fatal(err)
		}
	}
	s.pass("after the crash")
	s.awaitRedundancy("orders")

	// Without the copies, the status has to say that a takeover would fail.
	for _, n := range s.Nodes {
		if err := os.RemoveAll(filepath.Join(n.Dir, "data", "adapter-store")); err != nil {
			t.Fatal(err)
		}
	}
	s.prints("status", "can no longer start adapter file")
}
