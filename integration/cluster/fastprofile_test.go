package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// The load is a steady 50 files a second between two hosts. FAIRLEAD_LOAD sets its duration.
func TestFastProfileCausesNoFalseFailover(t *testing.T) {
	// Not parallel: no node may miss a 0.6 s lease.
	duration := 10 * time.Second
	if os.Getenv("FAIRLEAD_LOAD") != "" {
		duration = loadFor(t)
	}
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file"), testcluster.Profile("fast"))
	in, out := t.TempDir(), t.TempDir()
	c.MustDeploy(t, fmt.Sprintf(`
hosts:
  intake: {clustered: true}
  delivery: {clustered: true}
receive_locations:
  drop: {host: intake, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 200ms}, to: [partner]}
send_ports:
  partner: {host: delivery, adapter: file, endpoint: {directory: %q, name: "{{file.name}}", if_exists: replace}}
`, in, out), "intake", "delivery")
	wantLeases(t, c, 600)
	before, began := ownership(t, c)+leasesLost(t, c), time.Now()
	sent, arrived := 0, 0
	collect := func() {
		for _, name := range testcluster.FinalNames(t, out) {
			if err := os.Remove(filepath.Join(out, name)); err != nil {
				t.Fatal(err)
			}
			arrived++
		}
		if now := ownership(t, c) + leasesLost(t, c); now != before {
			t.Fatalf("false failover after %v; before:\n%s\nafter:\n%s", time.Since(began), before, now)
		}
	}
	tick := time.NewTicker(time.Second / 50)
	defer tick.Stop()
	for ; time.Since(began) < duration; <-tick.C {
		name := fmt.Sprintf("order-%07d", sent)
		if err := testcluster.PutFile(filepath.Join(in, name), fmt.Appendf(nil, "%10240s", name), 0o600); err != nil {
			t.Fatal(err)
		}
		if sent++; sent%250 == 0 {
			collect()
		}
	}
	await.Success(t, time.Minute, func() error {
		if collect(); arrived != sent {
			return fmt.Errorf("%d of %d files arrived", arrived, sent)
		}
		return nil
	})
	t.Logf("%d files in %v", sent, duration)
}
