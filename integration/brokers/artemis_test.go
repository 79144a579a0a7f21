package brokers

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func startArtemisFlow(t *testing.T, nodes int, settings ...string) (*servers.ActiveMQ, flow) {
	t.Helper()
	testcluster.Reserve(t)
	b := servers.StartArtemis(t, append(settings, "REQUIRE_LOGIN=1", "AUTO_CREATE=0", "QUEUES=in in.dead out")...)
	return b, startFlow(t, nodes, b.Properties(), `
receive_locations:
  in: {host: main, adapter: queue, endpoint: {BROKER, queue: in, dead_letter_queue: in.dead}, to: [out, folder]}
send_ports:
  out: {host: main, adapter: queue, endpoint: {BROKER, queue: out, deduplicate: true}}
  folder: {host: main, adapter: file, endpoint: {FOLDER}}
`)
}

func TestArtemisRoundTrip(t *testing.T) {
	b, _ := startArtemisFlow(t, 1)
	j := b.Connect(t, servers.Core)
	j.Send(t, "in", servers.JMSMessage{Text: "Grüße", Properties: map[string]servers.JavaValue{"lines": servers.Java(3)}})
	if got := j.Receive(t, "out", 1)[0]; got.Text != "Grüße" || got.Properties["lines"] != servers.Java(3) {
		t.Errorf("got %+v, want the text and its Integer property", got)
	}
}

func TestArtemisGetsEachMessageOnceWhenOwnersAndTheBrokerAreKilled(t *testing.T) {
	b, f := startArtemisFlow(t, 3)
	var j *servers.JMS
	sent := 0
	feed := func() {
		var messages []servers.JMSMessage
		for _, body := range numbered(sent, 300) {
			messages = append(messages, servers.JMSMessage{Text: body})
		}
		j.Send(t, "in", messages...)
		sent += len(messages)
	}
	for _, provider := range []servers.JMSProvider{servers.Core, servers.Qpid, servers.Core} {
		j = b.Connect(t, provider)
		f.feedUntilBusy(t, "in", feed)
		f.killOwner(t)
		testcluster.AwaitFiles(t, f.folder, sent)

		f.feedUntilBusy(t, "in", feed)
		b.Kill(t)
		b.Restart(t)
		testcluster.AwaitFiles(t, f.folder, sent)
	}

	// These messages arrive behind any that the broker redelivers.
	j = b.Connect(t, servers.Core)
	feed()
	testcluster.AwaitFiles(t, f.folder, sent)
	f.AwaitStatus(t, "no message is in flight", func(s *api.Status) bool { return s.ReceiveLocations[0].InFlight == 0 })
	awaitOnce(t, "the folder", sent, func() []string { return f.lines(t) })
	awaitOnce(t, "the queue", sent, func() (bodies []string) {
		for _, m := range j.Browse(t, "out") {
			bodies = append(bodies, m.Body())
		}
		return bodies
	})
}

// crashUntilDeadLettered kills and restarts the node until Artemis has moved the message that it holds to DLQ.
// After some crashes, the message returns to its queue instead.
func crashUntilDeadLettered(t *testing.T, f flow, j *servers.JMS) {
	t.Helper()
	const maxCrashes = 5
	node := f.Nodes[0]
	holds := func(queue string) bool { return len(j.Browse(t, queue)) > 0 }
	for range maxCrashes {
		await.Until(t, "the node holds the message", func() bool { return !holds("in") })
		if err := node.Kill(); err != nil {
			t.Fatal(err)
		}
		await.Until(t, "the message is back in its queue or in DLQ", func() bool { return holds("in") || holds("DLQ") })
		f.Restart(t, node)
		if holds("DLQ") {
			return
		}
	}
	t.Fatalf("the message is not in DLQ after %d crashes", maxCrashes)
}

func TestMessageThatArtemisDeadLettersRaisesAnAlert(t *testing.T) {
	t.Parallel() // the alert takes two minutes
	b, f := startArtemisFlow(t, 1,
		`ADDRESS_SETTINGS=<address-setting match="in"><max-delivery-attempts>1</max-delivery-attempts></address-setting>`)
	cli := f.CLI(t, f.Nodes[0])
	cli.Run("port", "stop", "out")
	j := b.Connect(t, servers.Core)
	j.Send(t, "in", servers.JMSMessage{Text: "order"})
	testcluster.AwaitFiles(t, f.folder, 1)
	crashUntilDeadLettered(t, f, j)
	cli.AwaitSuccess("port", "start", "out")
	f.AwaitOwner(t, host, "")
	f.AwaitStatus(t, "the message is late", func(s *api.Status) bool {
		return slices.ContainsFunc(s.ReceiveLocations[0].Left, func(l api.Left) bool { return l.Late })
	})
	cli.AwaitOutput("not redelivered by the broker", "status")

	cli.Run("message", "discard", "--yes", testcluster.FinalNames(t, f.folder)[0])
	f.AwaitStatus(t, "the alert has cleared", func(s *api.Status) bool { return s.ReceiveLocations[0].Undelivered == 0 })
}
