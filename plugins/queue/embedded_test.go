package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// newQueueServer starts a broker that stands in for the embedded queue server.
func newQueueServer(t testing.TB) *broker {
	t.Helper()
	t.Setenv(protocol.QueueServerEnv, filepath.Join(t.TempDir(), "access.json"))
	b := newBroker(t, natsd.Config{User: "fairlead", Password: "first"})
	b.writeAccess(t)
	return b
}

// writeAccess writes the access file that adapters read.
func (b *broker) writeAccess(t testing.TB) {
	t.Helper()
	data, err := json.Marshal(protocol.QueueAccess{Address: b.s.Addr(), User: b.cfg.User, Password: b.cfg.Password, Replicas: 1})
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
			if err := newSink(t, "", toQueue).Send(t.Context(), message(newID(t), "an order")); err != nil {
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
	if err := newSink(t, "", toQueue).Send(t.Context(), message(newID(t), "a bad order")); err != nil {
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
	port, r := newSink(t, "", toQueue), receive(t, "", toQueue)
	if err := port.Send(t.Context(), message(newID(t), "before")); err != nil {
		t.Fatal(err)
	}
	r.next().settle(t, sdk.Delivered)
	b.stop()
	b.cfg.Addr, b.cfg.Password = "", "second" // new port and password
	b.start(t)
	b.writeAccess(t)
	id := newID(t)
	waitFor(t, "the port to find the server", func() bool { return port.Send(t.Context(), message(id, "after")) == nil })
	h := r.next()
	if got := contentOf(t, h.Delivery); got != "after" {
		t.Errorf("got %q", got)
	}
	h.settle(t, sdk.Delivered)
}

func TestEmbeddedConsumerFollowsOrderedSetting(t *testing.T) {
	b := newQueueServer(t)
	ordered := quiet
	ordered.Ordered = true
	for _, c := range []struct {
		env  sdk.Env
		want bool // one message at a time
	}{{quiet, false}, {ordered, true}, {quiet, false}} {
		r := receiveAs(t, c.env, "", toQueue)
		waitFor(t, "the consumer to be updated", func() bool {
			consumer, err := b.js.Consumer(t.Context(), "orders", embeddedConsumer)
			return err == nil && (consumer.CachedInfo().Config.MaxAckPending == 1) == c.want
		})
		r.cancel()
	}
}

func TestMissingQueueServerErrorHasRemedy(t *testing.T) {
	t.Setenv(protocol.QueueServerEnv, "")
	err := newSink(t, "", toQueue).Send(t.Context(), message(newID(t), "x"))
	if err == nil || !strings.Contains(err.Error(), "cluster set queue_server.enabled=true") {
		t.Errorf("got %v", err)
	}
	t.Setenv(protocol.QueueServerEnv, filepath.Join(t.TempDir(), "access.json"))
	found := adaptertest.Examine(t, adapter(), false, map[string]any{"broker": protocol.EmbeddedQueue, "queue": "orders"})
	if got := problemOf(found); !strings.Contains(got, "is not running") {
		t.Errorf("validate --live: got %q", got)
	}
	err = newSink(t, "", toQueue).Send(t.Context(), message(newID(t), "x"))
	if err == nil || !strings.Contains(err.Error(), "is not running") {
		t.Errorf("got %v", err)
	}
}

func TestEmbeddedRejectsUnsupportedProperties(t *testing.T) {
	for property, value := range map[string]any{
		"stream": "S", "user": "u", "queue": "a.b", "ack_wait": "5s", "dead_letter_queue": "d", "subject": "s",
	} {
		properties := map[string]any{"broker": protocol.EmbeddedQueue, "queue": "orders"}
		properties[property] = value
		data, err := json.Marshal(properties)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := sdk.DecodeProperties[receiveProperties](data); err == nil || !strings.Contains(err.Error(), property+": ") {
			t.Errorf("%s: %v: got %v", property, value, err)
		}
	}
}
