package brokers

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// The orders are decoded on their way to a folder, and encoded again for the topic "copies".
const evolvingFlow = `
receive_locations:
  in:
    host: main
    adapter: queue
    endpoint: {BROKER, topic: orders, consumer: fairlead}
    steps:
      - {step: registry, with: {action: decode, REGISTRY}}
      - {step: transform, with: {program: '{id}'}}
    to: [folder, copies]
send_ports:
  folder: {host: main, adapter: file, endpoint: {FOLDER}}
  copies:
    host: main
    adapter: queue
    endpoint: {BROKER, topic: copies}
    retry: {attempts: 1}
    steps: [{step: registry, with: {action: encode, REGISTRY, subject: copies-value, version: 1}}]
`

func TestRegistryOutageIsAWait(t *testing.T) {
	r := startRegistry(t)
	r.CreateTopic(t, "orders", 3, nil)
	r.CreateTopic(t, "copies", 3, nil)
	f := r.startFlow(t, 3, evolvingFlow)
	sent := 0
	send := func(version int) {
		r.client(t, "send-orders", version, sent, 200)
		sent += 200
	}
	inFolder := func() (ids []string) {
		for _, line := range f.lines(t) {
			ids = append(ids, strings.Split(line, `"`)[3])
		}
		return ids
	}
	inCopies := func() (ids []string) {
		for _, record := range r.ReadRaw(t, "copies") {
			ids = append(ids, string(record.Value[6:])) // after the prefix and the length
		}
		return ids
	}
	awaitDelivery := func() {
		t.Helper()
		awaitOnce(t, "the folder", sent, inFolder)
		if duplicates := awaitAll(t, "copies", sent, inCopies); duplicates > f.reportedDuplicates(t, "copies") {
			t.Errorf("copies has %d duplicates, more than are reported", duplicates)
		}
	}

	// The port's only attempt is not used up while its subject is missing.
	send(1)
	f.awaitOneAlert(t, "/subjects/copies-value/versions/1 returned 404")
	r.register(t, "copies-value", `{"type": "record", "name": "Copy", "fields": [{"name": "id", "type": "string"}]}`)
	f.awaitOneAlert(t, "")
	for _, version := range []int{2, 1, 3, 2} { // producers upgrade at different times
		send(version)
	}
	awaitDelivery()

	r.line.SetDown(true)
	send(3)
	awaitDelivery() // from the cache
	f.awaitOneAlert(t, "")

	f.feedUntilBusy(t, "in", func() { send(4) })
	f.killOwner(t)
	send(1)
	f.awaitOneAlert(t, "schema registry "+r.url)
	if got := len(inFolder()); got > sent-400 {
		t.Errorf("the folder has %d of %d orders, although their schemas are unavailable", got, sent)
	}
	r.line.SetDown(false)
	awaitDelivery()
	f.awaitOneAlert(t, "")

	r.SendRaw(t, "orders", servers.RawKafkaRecord{Key: []byte("unknown"), Value: []byte{0, 0, 0, 0, 99, 0}})
	send(4)
	awaitDelivery()
	await.Success(t, testcluster.Timeout, func() error {
		if suspended := f.suspended(t); len(suspended) != 1 || !strings.Contains(suspended[0].Reason, "has no schema 99") {
			return fmt.Errorf("the suspended messages are %+v", suspended)
		}
		return nil
	})
}

// awaitOneAlert waits until the only alert has a text, or until there is none if text is empty. No
// message may be suspended then.
func (f flow) awaitOneAlert(t *testing.T, text string) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		s, err := f.Status(t.Context())
		if err != nil {
			return err
		}
		// A failover can leave deliveries to Kafka in doubt, and awaitDelivery checks those.
		alerts := slices.DeleteFunc(s.Attention, func(a api.Attention) bool { return a.Type == "possible-duplicate" })
		if text == "" && len(alerts) == 0 || text != "" && len(alerts) == 1 && strings.Contains(alerts[0].Text, text) {
			for _, a := range alerts {
				t.Log(a.Text)
			}
			return nil
		}
		return fmt.Errorf("the alerts are %+v, want %q", alerts, text)
	})
	if suspended := f.suspended(t); len(suspended) > 0 {
		t.Fatalf("%d messages are suspended, such as %+v", len(suspended), suspended[0])
	}
}

func (f flow) suspended(t *testing.T) (messages []api.Message) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		return f.CallAny(t.Context(), func(ctx context.Context, c *api.Client) error {
			list, err := c.Messages(ctx, api.MessageFilter{State: "suspended"})
			if err == nil {
				messages = list.Messages
			}
			return err
		})
	})
	return messages
}
