package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/sdk"
)

func probe(t *testing.T, s *streamSink, m *sdk.Message, want sdk.Arrival) {
	t.Helper()
	got, err := s.Probe(t.Context(), m)
	if err != nil {
		t.Fatal(err)
	}
	if got != want {
		t.Errorf("probe returned %d, want %d (1 arrived, 2 absent, 3 unknown)", got, want)
	}
}

func send(t *testing.T, s *streamSink, m *sdk.Message) {
	t.Helper()
	if err := s.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
}

func TestProbeRecentMessageReliesOnDeduplication(t *testing.T) {
	t.Parallel()
	b := newBroker(t, natsd.Config{})
	b.stream(t, jetstream.StreamConfig{})
	s := newSink(t, b.s.URL(), nil)
	m := message(laterID(t), "x")
	send(t, s, m)
	probe(t, s, m, sdk.Absent)
	send(t, s, m)
	if all := b.messages(t, "ORDERS"); len(all) != 1 {
		t.Errorf("stream holds %d messages, want 1", len(all))
	}
}

// laterID returns an ID whose timestamp is later than all previous events, even at the broker's
// nanosecond resolution.
func laterID(t *testing.T) string {
	t.Helper()
	began := time.Now()
	var id string
	waitFor(t, "the next millisecond", func() bool {
		id = newID(t)
		made, _ := idTime(id)
		return made.After(began)
	})
	return id
}

// outgrow waits until a message is older than half the window.
func outgrow(t *testing.T, id string, window time.Duration) {
	t.Helper()
	made, ok := idTime(id)
	if !ok {
		t.Fatalf("no time in %s", id)
	}
	waitFor(t, "the window to pass", func() bool { return time.Since(made) > window/2 })
}

func TestProbeOldMessageScansStream(t *testing.T) {
	t.Parallel()
	const window = 100 * time.Millisecond
	b := newBroker(t, natsd.Config{})
	b.stream(t, jetstream.StreamConfig{Duplicates: window})
	s := newSink(t, b.s.URL(), nil)
	there, not := message(laterID(t), "there"), message(laterID(t), "not there")
	outgrow(t, not.ID, window)

	probe(t, s, not, sdk.Absent) // the stream has never stored a message
	b.put(t, "orders.other", "of another subject")
	probe(t, s, not, sdk.Absent)
	send(t, s, there)
	for i := range 700 { // more than one client batch
		b.put(t, "orders.in", fmt.Sprint(i))
	}
	b.put(t, "orders.other", "the last one, which the search does not see")
	probe(t, s, there, sdk.Arrived)
	probe(t, s, not, sdk.Absent)

	stream, err := b.js.Stream(t.Context(), "ORDERS")
	if err != nil {
		t.Fatal(err)
	}
	if err := stream.DeleteMsg(t.Context(), 5); err != nil {
		t.Fatal(err)
	}
	probe(t, s, there, sdk.Arrived)
	probe(t, s, not, sdk.Unknown) // it may have been the deleted one
}

func TestProbeIsUnknownAfterDeletions(t *testing.T) {
	t.Parallel()
	b := newBroker(t, natsd.Config{})
	stream := b.stream(t, jetstream.StreamConfig{})
	s := newSink(t, b.s.URL(), nil)

	t.Run("stream younger than the message", func(t *testing.T) {
		probe(t, s, message(idAt(t, time.Now().Add(-time.Hour)), "x"), sdk.Unknown)
	})
	t.Run("ID without a time", func(t *testing.T) {
		probe(t, s, message("8e4f6a1e-58cc-4372-a567-0e02b2c3d479", "x"), sdk.Unknown)
		probe(t, s, message("not an ID", "x"), sdk.Unknown)
	})
	t.Run("purged", func(t *testing.T) {
		m := message(laterID(t), "x")
		send(t, s, m)
		if err := stream.Purge(t.Context()); err != nil {
			t.Fatal(err)
		}
		probe(t, s, m, sdk.Unknown) // a restarted broker would not know the ID
		b.put(t, "orders.in", "next")
		probe(t, s, m, sdk.Unknown)
	})
	t.Run("discarded by a limit", func(t *testing.T) {
		b.stream(t, jetstream.StreamConfig{Name: "SMALL", Subjects: []string{"small"}, MaxMsgs: 1})
		s := newSink(t, b.s.URL(), map[string]any{"stream": "SMALL", "subject": "small"})
		m, next := message(laterID(t), "x"), message(laterID(t), "next")
		send(t, s, m)
		send(t, s, next)
		probe(t, s, m, sdk.Unknown)
		probe(t, s, next, sdk.Arrived)
	})
	t.Run("drained work queue", func(t *testing.T) {
		work := b.stream(t, jetstream.StreamConfig{Name: "WORK", Subjects: []string{"work"}, Retention: jetstream.WorkQueuePolicy})
		s := newSink(t, b.s.URL(), map[string]any{"stream": "WORK", "subject": "work"})
		m := message(laterID(t), "x")
		send(t, s, m)
		probe(t, s, m, sdk.Absent) // still stored, so the broker knows the ID
		c, err := work.CreateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: "w", AckPolicy: jetstream.AckExplicitPolicy})
		if err != nil {
			t.Fatal(err)
		}
		msg, err := c.Next()
		if err != nil {
			t.Fatal(err)
		}
		if err := msg.DoubleAck(t.Context()); err != nil {
			t.Fatal(err)
		}
		probe(t, s, m, sdk.Unknown)
	})
}

func TestProbeMissingStreamIsAnError(t *testing.T) {
	t.Parallel()
	b := newBroker(t, natsd.Config{})
	s := newSink(t, b.s.URL(), map[string]any{"create": true})
	if got, err := s.Probe(t.Context(), message(newID(t), "x")); !sdk.IsDisconnected(err) {
		t.Errorf("got %d, %v, want a Disconnected error", got, err)
	}
}
