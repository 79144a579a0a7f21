package upgrade

import (
	"fmt"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// application moves files from one directory and copies files from another.
func application(in, out, kept, copies, more string) string {
	return fmt.Sprintf(`
hosts: {edi: {clustered: true}}
receive_locations:
  orders:
    host: edi
    adapter: file
    endpoint: {directory: %q, stable_for: 0s}
    schedule: {every: 200ms}
    to: [partner]
  catalogue:
    host: edi
    adapter: file
    endpoint: {directory: %q, stable_for: 0s, after_delivery: keep}
    schedule: {every: 200ms}
    to: [copies]
%s
send_ports:
  partner: {host: edi, adapter: file, endpoint: {directory: %q, name: "{{file.name}}", if_exists: rename}}
  copies: {host: edi, adapter: file, endpoint: {directory: %q, name: "{{file.name}}", if_exists: rename}}
`, in, kept, more, out, copies)
}

// The first upgraded node finishes the upgrade that release 0.8.0 had left open, whichever node leads.
func TestRollingUpgradeFinishesAnEarlierUpgrade(t *testing.T) {
	t.Parallel()
	oldest, now := builds(t, released.Fifth, "file")
	before, _ := builds(t, released.Eighth, "file")
	in, out := t.TempDir(), t.TempDir()
	f := startFleet(t, 3, oldest)
	f.MustDeploy(t, application(in, out, t.TempDir(), t.TempDir(), ""), "edi")
	orders := startStream(t, in, out)
	for _, n := range f.Nodes {
		f.replace(t, n, before)
	}
	f.AwaitStatus(t, "an unfinished upgrade", func(s *api.Status) bool { return s.Cluster.UpgradeFinishes != nil })

	first := f.Nodes[0]
	f.replace(t, first, now)
	f.deliverThrough(t, first.Name, out)
	wantCurrentLedger(t, first)
	f.replace(t, first, before)
	f.deliverThrough(t, first.Name, out)
	arrived(t, out, orders.finish(t))
}

// deliverThrough moves host edi to a node, and waits until it has delivered some messages to out.
func (f *fleet) deliverThrough(t *testing.T, node, out string) {
	t.Helper()
	f.moveTo(t, node)
	from := len(files(t, out))
	await.Success(t, testcluster.Timeout, func() error {
		if f.AwaitOwner(t, "edi", "") != node || len(files(t, out)) < from+20 {
			return fmt.Errorf("%s has not delivered 20 messages", node)
		}
		return nil
	})
}
