package queues

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const twoRoutes = `
hosts: {edi: {clustered: true}}
receive_locations:
  in: {host: edi, adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 200ms}, to: [to-queue]}
  from-queue: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: orders}}
send_ports:
  to-queue: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: orders}}
  late: {host: edi, adapter: file, endpoint: {directory: DIR/late, name: "{{fairlead.id}}"}}
  out: {host: edi, adapter: file, endpoint: {directory: DIR/out, name: "{{fairlead.id}}"}}
routes:
  - {when: 'context["file.name"].startsWith("late")', to: [late]}
  - {when: 'context["file.name"].startsWith("out")', to: [out]}
`

func (s *site) awaitInFlight(location string, n int) {
	s.t.Helper()
	s.AwaitStatus(s.t, fmt.Sprintf("%s has %d messages in flight", location, n), func(status *api.Status) bool {
		return slices.ContainsFunc(status.ReceiveLocations, func(l api.LocationStatus) bool { return l.Name == location && l.InFlight == n })
	})
}

func TestMessagesForAStoppedPortDoNotBlockTheirQueue(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "queue"), testcluster.Failover, testcluster.Witness, testcluster.QueueServers)
	s := newSite(t, c, "in", "out", "late")
	s.awaitRedundancy()
	s.deploy(twoRoutes)
	s.write("in/out-1", "first")
	s.awaitDelivery("first")
	s.awaitRedundancy("orders")
	owner := s.AwaitOwner(t, "edi", "")
	s.via = s.Node(owner)
	s.run("port stop late")
	want := make([]string, 200)
	for i := range want {
		want[i] = fmt.Sprintf("late-%03d", i)
		s.write("in/"+want[i], want[i])
	}
	s.awaitInFlight("from-queue", len(want))
	s.write("in/out-2", "before the failover")
	s.awaitDelivery("before the failover")

	if err := s.Node(owner).Kill(); err != nil {
		t.Fatal(err)
	}
	s.via = s.Node(s.AwaitOwner(t, "edi", owner))
	s.awaitInFlight("from-queue", len(want))
	s.write("in/out-3", "after the failover")
	s.awaitDelivery("after the failover")

	s.run("port start late")
	s.prints("queue show orders", "fairlead 0 in use")
	s.awaitInFlight("from-queue", 0)
	if got := slices.Sorted(slices.Values(s.contents("late"))); !slices.Equal(got, want) {
		t.Errorf("the stopped port got %q, want each of the %d messages once", got, len(want))
	}
	if got := s.contents("out"); len(got) != 3 {
		t.Errorf("the other port got %q, want 3 messages", got)
	}
}

func TestWaitingMessagesRaiseAnAlertAtTheLimit(t *testing.T) {
	t.Parallel()
	s := newSite(t, testcluster.Start(t, 1, testcluster.Adapters(t, "file", "queue")), "late")
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	broker, err := natsd.Start(natsd.Config{Dir: t.TempDir()})
	check(broker, err)
	t.Cleanup(broker.Stop)
	js := testserver.ConnectJetStream(t, broker.URL())
	check(js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "orders"}))
	check(js.CreateConsumer(t.Context(), "orders", jetstream.ConsumerConfig{Durable: "limited", MaxAckPending: 40}))
	s.deploy(fmt.Sprintf(`
hosts: {edi: {clustered: true}}
receive_locations:
  default: {host: edi, adapter: queue, endpoint: {broker: %[1]q, stream: orders, consumer: default}}
  limited: {host: edi, adapter: queue, endpoint: {broker: %[1]q, stream: orders, consumer: limited}}
  prefetch: {host: edi, adapter: queue, endpoint: {broker: %[1]q, stream: orders, consumer: prefetch, prefetch: 24}}
send_ports:
  late: {host: edi, adapter: file, endpoint: {directory: DIR/late, name: "{{fairlead.id}}"}}
routes:
  - {when: 'adapter == "queue"', to: [late]}
`, broker.URL()))
	s.run("port stop late")
	for range 1100 {
		check(js.Publish(t.Context(), "orders", []byte("order")))
	}
	for name, limit := range map[string]int{"default": 1000, "limited": 40, "prefetch": 24} {
		reason := fmt.Sprintf("because %d messages are waiting for send port late", limit)
		s.AwaitStatus(t, name+" is blocked "+reason, func(status *api.Status) bool {
			return slices.ContainsFunc(status.ReceiveLocations, func(l api.LocationStatus) bool {
				return l.Name == name && strings.Contains(l.LastError, reason)
			})
		})
	}
}
