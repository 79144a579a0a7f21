package natsjs_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/guide"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// violations fails the test if the server denies anything, even a request whose failure the adapter tolerates.
type violations struct{ t *testing.T }

func (v violations) Errorf(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); strings.Contains(text, "Violation") {
		v.t.Error(text)
	}
}
func (v violations) Fatalf(format string, args ...any) { v.t.Errorf(format, args...) }
func (violations) Noticef(string, ...any)              {}
func (violations) Warnf(string, ...any)                {}
func (violations) Debugf(string, ...any)               {}
func (violations) Tracef(string, ...any)               {}

// startWithTheGuidesUsers starts a server with the users sender and receiver.
func startWithTheGuidesUsers(t *testing.T) (url string, admin *queuetest.NATS) {
	options := &server.Options{Host: "127.0.0.1", Port: server.RANDOM_PORT, JetStream: true, StoreDir: t.TempDir(), NoSigs: true}
	if err := options.ProcessConfigString(guide.Block(t, "queue", "authorization {")); err != nil {
		t.Fatal(err)
	}
	options.Users = append(options.Users, &server.User{Username: "admin", Password: "secret"})
	s, err := server.NewServer(options)
	if err != nil {
		t.Fatal(err)
	}
	s.SetLogger(violations{t}, false, false)
	s.Start()
	t.Cleanup(s.WaitForShutdown)
	t.Cleanup(s.Shutdown)
	if !s.ReadyForConnections(queuetest.WaitTimeout) {
		t.Fatal("the server did not start")
	}
	conn, err := nats.Connect(s.ClientURL(), nats.UserInfo("admin", "secret"), nats.Timeout(queuetest.WaitTimeout))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(queuetest.WaitTimeout))
	if err != nil {
		t.Fatal(err)
	}
	return s.ClientURL(), &queuetest.NATS{JS: js}
}

func TestJetStreamWithTheGuidesPermissions(t *testing.T) {
	t.Parallel()
	for _, direct := range []bool{false, true} {
		url, admin := startWithTheGuidesUsers(t)
		// The short window makes the probe search the stream.
		admin.Stream(t, jetstream.StreamConfig{AllowDirect: direct, Duplicates: 100 * time.Millisecond})
		admin.Stream(t, jetstream.StreamConfig{AllowDirect: direct, Name: "DEAD", Subjects: []string{"dead.orders"}})
		port := map[string]any{"broker": url, "user": "sender", "password": "PASSWORD", "stream": "ORDERS", "subject": "orders.in"}
		location := queuetest.With(port, map[string]any{"user": "receiver", "consumer": "fairlead", "dead_letter_subject": "dead.orders", "ack_wait": "2s"})
		late := queuetest.Message(queuetest.NewID(t), "x")

		queuetest.CheckBacklog(t, location)
		queuetest.RoundTrip(t, port, location)
		queuetest.CheckResume(t, port, location)

		s := queuetest.NewStreamSink(t, url, port)
		if err := s.Send(t.Context(), late); err != nil {
			t.Fatal(err)
		}
		await.Until(t, "the probe finds the message", func() bool {
			arrival, err := s.Probe(t.Context(), late)
			return err == nil && arrival == sdk.Arrived
		})
	}
}
