package natsjs_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestSendStoresIDAndContext(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	s := queuetest.NewStreamSink(t, b.Server.URL(), nil)
	m := queuetest.Message(queuetest.NewID(t), "hello")
	m.Context = map[string]string{"ftp.name": "Zoë\r\n.txt", "queue.correlation_id": "c-1"}
	m.Parts[0].ContentType = "text/plain"
	m.Redelivered = true
	if err := s.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	all := b.Messages(t, "ORDERS")
	if len(all) != 1 || string(all[0].Data) != "hello" || all[0].Subject != "orders.in" {
		t.Fatalf("stream holds %+v", all)
	}
	for name, want := range map[string]string{
		"Nats-Msg-Id":               m.ID,
		"Fairlead-Id":               m.ID,
		"Fairlead-Redelivered":      "true",
		"Fairlead-Context-ftp.name": "Zo%C3%AB%0D%0A.txt",
		"Correlation-Id":            "c-1",
		"Content-Type":              "text/plain",
	} {
		if got := all[0].Header.Get(name); got != want {
			t.Errorf("header %s is %q, want %q", name, got, want)
		}
	}
}

func TestResendIsDeduplicatedAcrossBrokerRestart(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{Storage: jetstream.FileStorage})
	s := queuetest.NewStreamSink(t, b.Server.URL(), nil)
	m := queuetest.Message(queuetest.NewID(t), "once")
	for _, want := range []string{"stream ORDERS, sequence 1", "stream ORDERS, sequence 1, duplicate"} {
		if err := s.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		if address, answer := m.Answer(); address != b.Server.URL()+", subject orders.in" || answer != want {
			t.Errorf("reported %q and %q, want %q", address, answer, want)
		}
	}
	b.Stop()
	await.Until(t, "the port to notice that the broker is down", func() bool {
		err := s.Send(t.Context(), m)
		if err == nil {
			t.Fatal("sent to a stopped broker")
		}
		return sdk.IsDisconnected(err)
	})
	b.Start(t)
	await.Until(t, "a send after the restart", func() bool {
		err := s.Send(t.Context(), m)
		if err != nil && !sdk.IsDisconnected(err) {
			t.Fatal(err)
		}
		return err == nil
	})
	if all := b.Messages(t, "ORDERS"); len(all) != 1 {
		t.Errorf("stream holds %d messages, want 1", len(all))
	}
}

func TestUnreachableBrokerIsDisconnected(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	url := b.Server.URL()
	b.Stop()
	s := queuetest.NewStreamSink(t, url, nil)
	if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); !sdk.IsDisconnected(err) {
		t.Errorf("got %v, want a Disconnected error", err)
	}
	if _, err := s.Probe(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); !sdk.IsDisconnected(err) {
		t.Errorf("probe: got %v, want a Disconnected error", err)
	}
}

func TestConnectToUnresponsiveBrokerTimesOut(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	p := queuetest.NewProxy(t, b.Server.Addr())
	p.DropReplies.Store(true)
	s := queuetest.NewStreamSink(t, p.URL(), map[string]any{"timeout": "300ms"})
	began := time.Now()
	if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); !sdk.IsDisconnected(err) {
		t.Errorf("got %v, want a Disconnected error", err)
	}
	if took := time.Since(began); took > 5*time.Second {
		t.Errorf("took %s with a timeout of 300ms", took)
	}
}

func TestLoginErrorOmitsPassword(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{User: "u", Password: "right"})
	b.Stream(t, jetstream.StreamConfig{})
	good := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"user": "u", "password": "right"})
	if err := good.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); err != nil {
		t.Error(err)
	}
	bad := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"user": "u", "password": "wr0ng"})
	err := bad.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x"))
	if !sdk.IsDisconnected(err) || strings.Contains(err.Error(), "wr0ng") {
		t.Errorf("got %v, want a Disconnected error without the password", err)
	}
}

func TestLostConfirmationIsInDoubt(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	p := queuetest.NewProxy(t, b.Server.Addr())
	s := queuetest.NewStreamSink(t, p.URL(), map[string]any{"timeout": "5s"})
	if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "first")); err != nil {
		t.Fatal(err)
	}
	p.DropReplies.Store(true)
	err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "second"))
	if err == nil || sdk.IsDisconnected(err) || sdk.IsPermanent(err) {
		t.Errorf("got %v, want an error that leaves the message in doubt", err)
	}
	await.Until(t, "the message whose confirmation was lost", func() bool { return len(b.Messages(t, "ORDERS")) == 2 })
}

func TestContentUpToBrokerLimitIsSent(t *testing.T) {
	b := queuetest.NewNATS(t, natsd.Config{MaxPayload: 9 << 20})
	b.Stream(t, jetstream.StreamConfig{})
	s := queuetest.NewStreamSink(t, b.Server.URL(), nil)
	content := bytes.Repeat([]byte("0123456789abcdef"), 8<<20/16)
	if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), string(content))); err != nil {
		t.Fatal(err)
	}
	if all := b.Messages(t, "ORDERS"); len(all) != 1 || !bytes.Equal(all[0].Data, content) {
		t.Error("8 MiB did not arrive as they were sent")
	}
	err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), string(make([]byte, 9<<20))))
	wantPermanent(t, err, "9437184", "max_payload")
}

func TestOversizedMessagesArePermanentErrors(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{MaxMsgSize: 1000})
	s := queuetest.NewStreamSink(t, b.Server.URL(), nil)
	t.Run("above the broker's limit", func(t *testing.T) {
		// The content fits, but not together with its headers.
		err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), string(make([]byte, 1<<20-10))))
		wantPermanent(t, err, "1048566", "1048576", "max_payload")
	})
	t.Run("above the stream's limit", func(t *testing.T) {
		wantPermanent(t, s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), string(make([]byte, 2000)))), "max_msg_size")
	})
	t.Run("too much context", func(t *testing.T) {
		m := queuetest.Message(queuetest.NewID(t), "x")
		m.Context = map[string]string{"mail.header.To": strings.Repeat("a", 64<<10)}
		wantPermanent(t, s.Send(t.Context(), m), "headers")
	})
	t.Run("several parts", func(t *testing.T) {
		m := queuetest.Message(queuetest.NewID(t), "x")
		m.Parts = append(m.Parts, sdk.InlinePart("a.pdf", "", nil))
		wantPermanent(t, s.Send(t.Context(), m), "2 parts")
	})
	if all := b.Messages(t, "ORDERS"); len(all) != 0 {
		t.Errorf("%d messages arrived nevertheless", len(all))
	}
}

func wantPermanent(t *testing.T, err error, parts ...string) {
	t.Helper()
	if !sdk.IsPermanent(err) {
		t.Fatalf("got %v, want a Permanent error", err)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("error %q does not mention %q", err, part)
		}
	}
}

func TestUnusableStreamsAreDisconnected(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	t.Run("missing", func(t *testing.T) {
		s := queuetest.NewStreamSink(t, b.Server.URL(), nil)
		err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x"))
		if !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "create: true") {
			t.Errorf("got %v", err)
		}
		b.Stream(t, jetstream.StreamConfig{Subjects: []string{"orders.other"}})
		err = s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x"))
		if !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "does not include subject") {
			t.Errorf("other subject: got %v", err)
		}
	})
	t.Run("subject of another stream", func(t *testing.T) {
		b.Stream(t, jetstream.StreamConfig{Name: "OTHER", Subjects: []string{"taken"}})
		b.Stream(t, jetstream.StreamConfig{Name: "FULL", Subjects: []string{"full"}, MaxMsgs: 1, Discard: jetstream.DiscardNew})
		s := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"stream": "OTHER", "subject": "taken"})
		send(t, s, queuetest.Message(queuetest.NewID(t), "x"))
		if err := b.JS.DeleteStream(t.Context(), "OTHER"); err != nil {
			t.Fatal(err)
		}
		b.Stream(t, jetstream.StreamConfig{Name: "TAKER", Subjects: []string{"taken"}})
		err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x"))
		if !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "a stream other than") {
			t.Errorf("got %v", err)
		}
	})
	t.Run("full", func(t *testing.T) {
		s := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"stream": "FULL", "subject": "full"})
		if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "fits")); err != nil {
			t.Fatal(err)
		}
		if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "does not")); !sdk.IsDisconnected(err) {
			t.Errorf("got %v, want a Disconnected error", err)
		}
	})
	t.Run("deleted while in use", func(t *testing.T) {
		b.Stream(t, jetstream.StreamConfig{Name: "GONE", Subjects: []string{"gone"}})
		s := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"stream": "GONE", "subject": "gone"})
		if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); err != nil {
			t.Fatal(err)
		}
		if err := b.JS.DeleteStream(t.Context(), "GONE"); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); !sdk.IsDisconnected(err) {
				t.Errorf("got %v, want a Disconnected error", err)
			}
		}
	})
}

func TestMissingStreamIsCreatedOnRequest(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	s := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"create": true, "duplicate_window": "7m"})
	if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); err != nil {
		t.Fatal(err)
	}
	stream, err := b.JS.Stream(t.Context(), "ORDERS")
	if err != nil {
		t.Fatal(err)
	}
	cfg := stream.CachedInfo().Config
	if cfg.Storage != jetstream.FileStorage || cfg.Duplicates != 7*time.Minute || len(cfg.Subjects) != 1 || cfg.Subjects[0] != "orders.in" {
		t.Errorf("created as %+v", cfg)
	}
}

func TestHeadersPropertySelectsContext(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	m := queuetest.Message(queuetest.NewID(t), "x")
	m.Context = map[string]string{
		"mail.subject": "Order", "ftp.name": "a", "ftp.size": "1", "mail.header.received": strings.Repeat("hop ", 20_000),
	}
	err := queuetest.NewStreamSink(t, b.Server.URL(), nil).Send(t.Context(), m)
	if !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "headers property") {
		t.Errorf("headers beyond the limit: %v, want a refusal with the remedy", err)
	}
	if err := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"headers": []string{"mail.subject", "ftp.*"}}).Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	m.ID = queuetest.NewID(t)
	if err := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"headers": []string{}}).Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, one := range b.Messages(t, "ORDERS") {
		names := []string{}
		for name := range one.Header {
			if name, ok := strings.CutPrefix(name, headerContext); ok {
				names = append(names, name)
			}
		}
		slices.Sort(names)
		got = append(got, strings.Join(names, " "))
	}
	if want := []string{"ftp.name ftp.size mail.subject", ""}; !slices.Equal(got, want) {
		t.Errorf("the messages have the properties %q, want %q", got, want)
	}
}
