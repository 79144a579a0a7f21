package natsjs_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// newQueueServer starts a broker that stands in for the embedded queue server.
func newQueueServer(t testing.TB) *queuetest.NATS {
	t.Helper()
	t.Setenv(protocol.QueueServerEnv, filepath.Join(t.TempDir(), "access.json"))
	b := queuetest.NewNATS(t, natsd.Config{User: "fairlead", Password: "first"})
	writeAccess(t, b)
	return b
}

// writeAccess writes the access file that adapters read.
func writeAccess(t testing.TB, b *queuetest.NATS) {
	t.Helper()
	data, err := json.Marshal(protocol.QueueAccess{Address: b.Server.Addr(), User: b.Config.User, Password: b.Config.Password, Replicas: 1})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(os.Getenv(protocol.QueueServerEnv), data, 0o600); err != nil {
		t.Fatal(err)
	}
}

// toQueue holds the properties of an endpoint that uses an embedded queue.
var toQueue = map[string]any{"broker": protocol.EmbeddedQueue, "queue": "orders", "stream": nil, "consumer": nil, "subject": nil}

func TestEmbeddedQueueIsCreatedOnFirstUse(t *testing.T) {
	for _, first := range []string{"port", "location"} {
		t.Run(first, func(t *testing.T) {
			newQueueServer(t)
			var r *receiver
			if first == "location" {
				r = receive(t, "", toQueue)
			}
			if err := queuetest.NewStreamSink(t, "", toQueue).Send(t.Context(), queuetest.Message(queuetest.NewID(t), "an order")); err != nil {
				t.Fatal(err)
			}
			if r == nil {
				r = receive(t, "", toQueue)
			}
			h := r.next()
			if got := contentOf(t, h.Delivery); got != "an order" {
				t.Errorf("got %q", got)
			}
			h.settle(t, sdk.Delivered)
		})
	}
}

func TestEmbeddedQueueRecallsSuspendedMessage(t *testing.T) {
	newQueueServer(t)
	if err := queuetest.NewStreamSink(t, "", toQueue).Send(t.Context(), queuetest.Message(queuetest.NewID(t), "a bad order")); err != nil {
		t.Fatal(err)
	}
	r := receive(t, "", toQueue)
	key := r.suspended().Key
	if got := contentOf(t, r.recall(key)); got != "a bad order" {
		t.Errorf("got %q", got)
	}
}

func TestEndpointsReconnectToRestartedQueueServer(t *testing.T) {
	b := newQueueServer(t)
	port, r := queuetest.NewStreamSink(t, "", toQueue), receive(t, "", toQueue)
	if err := port.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "before")); err != nil {
		t.Fatal(err)
	}
	r.next().settle(t, sdk.Delivered)
	b.Stop()
	b.Config.Addr, b.Config.Password = "", "second" // new port and password
	b.Start(t)
	writeAccess(t, b)
	id := queuetest.NewID(t)
	await.Until(t, "the port to find the server", func() bool { return port.Send(t.Context(), queuetest.Message(id, "after")) == nil })
	h := r.next()
	if got := contentOf(t, h.Delivery); got != "after" {
		t.Errorf("got %q", got)
	}
	h.settle(t, sdk.Delivered)
}

func TestEmbeddedConsumerFollowsOrderedSetting(t *testing.T) {
	b := newQueueServer(t)
	ordered := queuetest.QuietEnv
	ordered.Ordered = true
	for _, c := range []struct {
		env  sdk.Env
		want bool // one message at a time
	}{{queuetest.QuietEnv, false}, {ordered, true}, {queuetest.QuietEnv, false}} {
		r := receiveAs(t, c.env, "", toQueue)
		await.Until(t, "the consumer to be updated", func() bool {
			consumer, err := b.JS.Consumer(t.Context(), "orders", "fairlead")
			return err == nil && (consumer.CachedInfo().Config.MaxAckPending == 1) == c.want
		})
		r.cancel()
	}
}

func TestMissingQueueServerErrorHasRemedy(t *testing.T) {
	t.Setenv(protocol.QueueServerEnv, "")
	err := queuetest.NewStreamSink(t, "", toQueue).Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x"))
	if err == nil || !strings.Contains(err.Error(), "cluster set queue_server.enabled=true") {
		t.Errorf("got %v", err)
	}
	t.Setenv(protocol.QueueServerEnv, filepath.Join(t.TempDir(), "access.json"))
	found := adaptertest.Examine(t, queuetest.Adapter(), false, map[string]any{"broker": protocol.EmbeddedQueue, "queue": "orders"})
	if got := queuetest.ProblemOf(found); !strings.Contains(got, "is not running") {
		t.Errorf("validate --live: got %q", got)
	}
	err = queuetest.NewStreamSink(t, "", toQueue).Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x"))
	if err == nil || !strings.Contains(err.Error(), "is not running") {
		t.Errorf("got %v", err)
	}
}

func TestEmbeddedQueueNeverPausesLogins(t *testing.T) {
	t.Setenv("FAIRLEAD_LOGINS", t.TempDir())
	b := newQueueServer(t)
	s := queuetest.NewStreamSink(t, "", toQueue)
	sendWith := func(password string) error {
		b.Config.Password = password
		writeAccess(t, b)
		return s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "an order"))
	}
	if err := sendWith("outdated"); !sdk.IsDisconnected(err) {
		t.Fatalf("got %v, want Disconnected", err)
	}
	await.Success(t, time.Minute, func() error { return sendWith("first") })
}
