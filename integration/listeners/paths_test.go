package listeners

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func TestWildcardNeverGetsTheRequestsOfAnInactiveLocation(t *testing.T) {
	c, address := start(t)
	dir := t.TempDir()
	location := func(name, path, more string) string {
		return fmt.Sprintf("  %s: {host: h, adapter: http, to: [out], endpoint: {listen: %q, path: %q, auth: none}, %s}\n", name, address, path, more)
	}
	later := time.Now().UTC().Add(6 * time.Hour)
	base := fmt.Sprintf("hosts: {h: {clustered: true}}\nsend_ports:\n  out: {host: h, adapter: file, endpoint: {directory: %q, name: '{{fairlead.id}}'}}\nreceive_locations:\n", dir) +
		location("rest", "/hooks/*", "") + location("replaced", "/hooks/*", "enabled: false") + location("stopped", "/hooks/stopped", "") +
		location("disabled", "/hooks/disabled/*", "enabled: false") + location("alone", "/alone", "enabled: false") +
		location("closed", "/hooks/closed", fmt.Sprintf("schedule: {window: '%s-%s'}", later.Format("15:04"), later.Add(time.Hour).Format("15:04")))
	// A request that a running location refuses with 415 shows the state of a path without creating a message.
	awaitPath := func(path, want string) {
		t.Helper()
		await.Until(t, path+" answers "+want, func() bool {
			status, _ := curl(t, "-d", "x", "-H", "Content-Encoding: unknown", "http://"+address+path)
			return status == want
		})
	}
	wantRefusals := func() {
		t.Helper()
		for range 2 { // both as soon as the port opens, and once the wildcard is known to work
			for _, path := range []string{"/hooks/disabled/1", "/hooks/added", "/hooks/stopped", "/hooks/closed", "/alone"} {
				awaitStatus(t, "503", "-d", path, "http://"+address+path)
			}
			awaitStatus(t, "202", "-d", "other", "-H", "Idempotency-Key: k", "http://"+address+"/hooks/other")
		}
	}

	c.MustDeploy(t, base, "h")
	awaitPath("/hooks/added", "415")
	c.CLI(t, c.Nodes[0]).AwaitSuccess("location", "stop", "stopped")
	c.MustDeploy(t, base+location("added", "/hooks/added", "enabled: false"), "h")
	awaitPath("/hooks/added", "503")
	awaitPath("/hooks/stopped", "503")
	wantRefusals()

	owner := c.AwaitOwner(t, "h", "")
	check(t, c.Node(owner).Kill())
	c.AwaitOwner(t, "h", owner)
	wantRefusals()

	c.MustDeploy(t, base, "h")
	awaitPath("/hooks/added", "415")
	if got := delivered(t, dir); len(got) != 1 {
		t.Errorf("got %v, want only the wildcard's own request", got)
	}
}
