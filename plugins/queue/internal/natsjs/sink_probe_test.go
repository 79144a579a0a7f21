package natsjs_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

func probe(t *testing.T, s sdk.Prober, m *sdk.Message, want sdk.Arrival) {
	t.Helper()
	got, err := s.Probe(t.Context(), m)
	if err != nil {
		t.Fatal(err)
	}
	if got != want {
		t.Errorf("probe returned %d, want %d (1 arrived, 2 absent, 3 unknown)", got, want)
	}
}

func send(t *testing.T, s sdk.Prober, m *sdk.Message) {
	t.Helper()
	if err := s.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
}

func TestProbeRecentMessageReliesOnDeduplication(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	s := queuetest.NewStreamSink(t, b.Server.URL(), nil)
	m := queuetest.Message(laterID(t), "x")
	send(t, s, m)
	probe(t, s, m, sdk.Absent)
	send(t, s, m)
	if all := b.Messages(t, "ORDERS"); len(all) != 1 {
		t.Errorf("stream holds %d messages, want 1", len(all))
	}
}

// laterID returns an ID whose timestamp is later than all previous events, even at the broker's
// nanosecond resolution.
func laterID(t *testing.T) string {
	t.Helper()
	began := time.Now()
	var id string
	await.Until(t, "the next millisecond", func() bool {
		id = queuetest.NewID(t)
		return timeOf(id).After(began)
	})
	return id
}

// outgrow waits until a message is older than half the window.
func outgrow(t *testing.T, id string, window time.Duration) {
	t.Helper()
	made := timeOf(id)
	await.Until(t, "the window to pass", func() bool { return time.Since(made) > window/2 })
}

func TestProbeOldMessageScansStream(t *testing.T) {
	t.Parallel()
	const window = 100 * time.Millisecond
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{Duplicates: window})
	s := queuetest.NewStreamSink(t, b.Server.URL(), nil)
	there, not := queuetest.Message(laterID(t), "there"), queuetest.Message(laterID(t), "not there")
	outgrow(t, not.ID, window)

	probe(t, s, not, sdk.Absent) // the stream has never stored a message
	b.Put(t, "orders.other", "of another subject")
	probe(t, s, not, sdk.Absent)
	send(t, s, there)
	for i := range 700 { // more than one client batch
		b.Put(t, "orders.in", fmt.Sprint(i))
	}
	b.Put(t, "orders.other", "the last one, which the search does not see")
	there.ReportAnswer("", "")
	probe(t, s, there, sdk.Arrived)
	if _, answer := there.Answer(); answer != "stream ORDERS, sequence 2" {
		t.Errorf("the probe reported %q", answer)
	}
	probe(t, s, not, sdk.Absent)

	stream, err := b.JS.Stream(t.Context(), "ORDERS")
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
	b := queuetest.NewNATS(t, natsd.Config{})
	stream := b.Stream(t, jetstream.StreamConfig{})
	s := queuetest.NewStreamSink(t, b.Server.URL(), nil)

	t.Run("stream younger than the message", func(t *testing.T) {
		probe(t, s, queuetest.Message(idAt(t, time.Now().Add(-time.Hour)), "x"), sdk.Unknown)
	})
	t.Run("ID without a time", func(t *testing.T) {
		probe(t, s, queuetest.Message("8e4f6a1e-58cc-4372-a567-0e02b2c3d479", "x"), sdk.Unknown)
		probe(t, s, queuetest.Message("not an ID", "x"), sdk.Unknown)
	})
	t.Run("purged", func(t *testing.T) {
		m := queuetest.Message(laterID(t), "x")
		send(t, s, m)
		if err := stream.Purge(t.Context()); err != nil {
			t.Fatal(err)
		}
		probe(t, s, m, sdk.Unknown) // a restarted broker would not know the ID
		b.Put(t, "orders.in", "next")
		probe(t, s, m, sdk.Unknown)
	})
	t.Run("discarded by a limit", func(t *testing.T) {
		b.Stream(t, jetstream.StreamConfig{Name: "SMALL", Subjects: []string{"small"}, MaxMsgs: 1})
		s := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"stream": "SMALL", "subject": "small", "allow_loss": true})
		m, next := queuetest.Message(laterID(t), "x"), queuetest.Message(laterID(t), "next")
		send(t, s, m)
		send(t, s, next)
		probe(t, s, m, sdk.Unknown)
		probe(t, s, next, sdk.Arrived)
	})
	t.Run("drained work queue", func(t *testing.T) {
		work := b.Stream(t, jetstream.StreamConfig{Name: "WORK", Subjects: []string{"work"}, Retention: jetstream.WorkQueuePolicy})
		s := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"stream": "WORK", "subject": "work"})
		m := queuetest.Message(laterID(t), "x")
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
	b := queuetest.NewNATS(t, natsd.Config{})
	s := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"create": true})
	if got, err := s.Probe(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); !sdk.IsDisconnected(err) {
		t.Errorf("got %d, %v, want a Disconnected error", got, err)
	}
}

// idAt returns an ID with the given timestamp.
func idAt(t testing.TB, at time.Time) string {
	t.Helper()
	u := uuid.MustParse(queuetest.NewID(t))
	ms := at.UnixMilli()
	for i := range 6 {
		u[i] = byte(ms >> (8 * (5 - i)))
	}
	return u.String()
}

// timeOf returns the timestamp of an ID.
func timeOf(id string) time.Time { return time.Unix(uuid.MustParse(id).Time().UnixTime()) }
