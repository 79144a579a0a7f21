package upgrade

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// relayApplication has a flow from queue to queue, whose messages share changes in the ledger.
const relayApplication = `
hosts: {edi: {clustered: true}}
receive_locations:
  orders: {host: edi, adapter: file, endpoint: {directory: SOURCE, stable_for: 0s}, schedule: {every: 200ms}, to: [first]}
  from-first: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: first}, to: [second]}
  from-second: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: second}, to: [partner]}
send_ports:
  first: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: first}}
  second: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: second}}
  partner: {host: edi, adapter: file, endpoint: {directory: TARGET, name: "{{fairlead.id}}", if_exists: rename}}
`

func TestRollingUpgradeWithRunsInFlight(t *testing.T) {
	eachRelease(t, since(released.Eighth), []string{"file", "queue"}, func(t *testing.T, before, now testcluster.Build) {
		in, out := t.TempDir(), t.TempDir()
		f := &queuedFleet{fleet: startFleet(t, 3, before, testcluster.QueueServers, testcluster.TLS)}
		a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
		f.awaitQueueServers(t)
		await.Success(t, testcluster.Timeout, func() error {
			_, err := deploy(t, a, strings.NewReplacer("SOURCE", in, "TARGET", out).Replace(relayApplication))
			return err
		})
		orders := startStream(t, in, out)

		f.replace(t, a, withAdapters(now, before))
		f.awaitQueueServers(t)
		f.deliverThrough(t, a.Name, out)
		must(t, a.Kill()) // the release takes over
		f.AwaitOwner(t, "edi", a.Name)
		f.replace(t, a, now)
		f.awaitQueueServers(t)
		f.deliverThrough(t, a.Name, out)

		// The owner keeps running while the others are upgraded.
		f.replace(t, b, now)
		f.awaitQueueServers(t)
		f.replace(t, c, now)
		f.awaitQueueServers(t)
		f.deliverThrough(t, a.Name, out)
		arrived(t, out, orders.finish(t))
	})
}
