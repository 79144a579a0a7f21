package cluster

import (
	"fmt"
	"path/filepath"
	"strings"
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

func TestStartNewReportsWhatItWaitsFor(t *testing.T) {
	t.Parallel()
	s := newSite(t, "young1", "young2", "young3", "young4", "unfinished", "unstable")
	cli := s.c.CLI(t, s.c.Nodes[0])
	s.c.MustDeploy(t, fmt.Sprintf(`
hosts: {h: {clustered: true}}
receive_locations:
  young: {%[1]s, endpoint: {directory: %[2]q, after_delivery: keep, pattern: "young*", min_age: 1h}}
  unfinished: {%[1]s, endpoint: {directory: %[2]q, after_delivery: keep, pattern: unfinished, done_file: READY}}
  unstable: {%[1]s, endpoint: {directory: %[2]q, after_delivery: keep, pattern: unstable, stable_for: 5m}}
  missing: {%[1]s, endpoint: {directory: %[3]q, after_delivery: keep}}
send_ports:
  erp: {host: h, adapter: file, endpoint: {directory: %[4]q}}
`, "host: h, adapter: file, start: new, schedule: {every: 100ms}, to: [erp]",
		filepath.Join(s.root, "in"), filepath.Join(s.root, "missing"), filepath.Join(s.root, "real")))
	cli.AwaitOutput("delivered when ready: 4 (young1, young2, young3, ...) newer than min_age", "events")
	cli.AwaitOutput("delivered when ready: 1 (unfinished) waiting for the done file", "events")

	cli.AwaitOutput("is recording the existing items", "location", "show", "unstable")
	cli.AwaitOutput("check the directory property", "location", "show", "missing")
	cli.AwaitOutput("location missing is failing", "status")
	if out, _ := cli.Try("status"); strings.Contains(out, "is not receiving") {
		t.Errorf("a location that starts automatically is reported as blocked:\n%s", out)
	}
	s.mkdir("missing")
	cli.AwaitOutput("missing: skipped 0 existing items", "events")
}
