package integration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// keptOnServers moves files that can be read only once, because the test deletes them.
const keptOnServers = `
hosts: {intake: {clustered: true}}
receive_locations:
  drop: {host: intake, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 200ms}, to: [partner], keep: cluster, max_in_flight: 64}
send_ports:
  partner: {host: intake, adapter: file, endpoint: {directory: %q, name: "{{file.name}}.{{fairlead.id}}"}}
`

// The owner's disk is lost after it receives the items and before it delivers them.
func TestKeptContentSurvivesLossOfOwnersDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the built binaries")
	}
	c := startCluster(t, 3, asDocumented, func(cfg *cluster.Config) { cfg.QueueServers, cfg.Witness = true, true })
	in, out := t.TempDir(), t.TempDir()
	awaitQueueServers(t, c)
	deploy(t, c, fmt.Sprintf(keptOnServers, in, out), "intake")
	setPartnerPort(t, c, "stop")
	files := cluster.Files(7, 51, 3<<20) // the last one is that large
	for _, f := range files {
		if err := os.WriteFile(filepath.Join(in, f.Name), f.Content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	eventually(t, 2*time.Minute, func() string { return keptOnQueueServers(t, c, len(files)) })
	for _, f := range files {
		if err := os.Remove(filepath.Join(in, f.Name)); err != nil {
			t.Fatal(err)
		}
	}
	lost := c.Node(owner(t, c, "intake", ""))
	if err := lost.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(lost.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	t.Logf("destroyed %s and its disk; %s took over", lost.Name, owner(t, c, "intake", lost.Name))
	setPartnerPort(t, c, "start")
	awaitFiles(t, out, len(files))
	eventually(t, time.Minute, func() string { return keptOnQueueServers(t, c, 0) })
	verifyDirectory(t, files, out)
}

// keptOnQueueServers returns "" if the queue servers hold want items, and otherwise describes
// the count.
func keptOnQueueServers(t *testing.T, c *cluster.Cluster, want int) string {
	t.Helper()
	s, err := c.Status(t.Context())
	if err != nil {
		return err.Error()
	}
	for _, n := range s.Nodes {
		if n.QueueServer == nil {
			continue
		}
		for _, q := range n.QueueServer.Queues {
			if q.Name == queueserver.ContentStream && int(q.Waiting) == want {
				return ""
			} else if q.Name == queueserver.ContentStream {
				return fmt.Sprintf("%d items are kept on the queue servers, want %d", q.Waiting, want)
			}
		}
	}
	return "no queue server reports kept content"
}

func TestKeepClusterIsRefusedWithoutQueueServers(t *testing.T) {
	if testing.Short() {
		t.Skip("needs the built binaries")
	}
	c := startCluster(t, 1)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := c.Deploy(ctx, "test.yaml", fmt.Sprintf(keptOnServers, t.TempDir(), t.TempDir()))
	if err == nil || !strings.Contains(err.Error(), "keep: cluster needs a queue server") || !strings.Contains(err.Error(), "cluster set queue_server.enabled=true") {
		t.Errorf("got %v, want an error that names the setting and the fix", err)
	}
}
