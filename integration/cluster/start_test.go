package cluster

import (
	"fmt"
	"path/filepath"
	"testing"
)

func TestStartNewSkipsExistingItemsOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t, "old1", "old2")
	cli := s.c.CLI(t, s.c.Nodes[0])
	deploy := func(name string, enabled bool, properties string) {
		s.c.MustDeploy(t, fmt.Sprintf(`
hosts: {h: {clustered: true}}
receive_locations:
  %s: {host: h, adapter: file, start: new, enabled: %v, schedule: {every: 100ms}, to: [erp], endpoint: {directory: %q, stable_for: 100ms, %s}}
send_ports:
  erp: {host: h, adapter: file, endpoint: {directory: %q}}
`, name, enabled, filepath.Join(s.root, "in"), properties, filepath.Join(s.root, "real")))
	}
	deploy("orders", true, deletesFiles)
	cli.AwaitOutput("keeps all items", "location", "show", "orders")
	deploy("orders", true, keepsFiles)
	cli.AwaitOutput("skipped 2 existing items", "events")
	s.put("a")
	s.await("real", "a")

	deploy("orders", false, keepsFiles)
	s.put("b")
	deploy("renamed", true, deletesFiles)
	s.await("real", "a", "b")
	s.await("in", "old1", "old2")
}
