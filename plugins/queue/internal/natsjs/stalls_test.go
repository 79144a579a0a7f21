package natsjs_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// newRestrictedBroker starts a server with a storage quota and users that each lack one permission.
func newRestrictedBroker(t *testing.T) (b *queuetest.NATS, url string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "nats.conf")
	if err := os.WriteFile(file, []byte(`accounts: {A: {jetstream: {max_file: 10KB}, users: [
		{user: admin, password: p}
		{user: no-publish, password: p, permissions: {publish: {deny: "orders.>"}}}
		{user: no-ack, password: p, permissions: {publish: {deny: "$JS.ACK.>"}}}
		{user: no-inbox, password: p, permissions: {subscribe: {deny: "_INBOX.>"}}}
	]}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	opts, err := server.ProcessConfigFile(file)
	if err != nil {
		t.Fatal(err)
	}
	opts.Host, opts.Port, opts.JetStream, opts.StoreDir, opts.NoSigs = "127.0.0.1", server.RANDOM_PORT, true, t.TempDir(), true
	s, err := server.NewServer(opts)
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(func() { s.Shutdown(); s.WaitForShutdown() })
	if !s.ReadyForConnections(time.Minute) {
		t.Fatal("the server did not start")
	}
	b = &queuetest.NATS{}
	if b.Conn, err = nats.Connect(s.ClientURL(), nats.UserInfo("admin", "p"), nats.Timeout(time.Minute)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Conn.Close)
	if b.JS, err = jetstream.New(b.Conn, jetstream.WithDefaultTimeout(time.Minute)); err != nil {
		t.Fatal(err)
	}
	b.Stream(t, jetstream.StreamConfig{})
	return b, s.ClientURL()
}

// The broker drops a denied request without a reply, so the client sees only a timeout.
func TestMissingPermissionPausesPortAndIsNamed(t *testing.T) {
	t.Parallel()
	_, url := newRestrictedBroker(t)
	for user, want := range map[string]string{"no-publish": "orders.in: permission denied", "no-inbox": `Subscription to "_INBOX.`} {
		s := queuetest.NewStreamSink(t, url, map[string]any{"user": user, "password": "p", "timeout": "300ms"})
		await.Until(t, user+" gets a Disconnected error with "+want, func() bool {
			err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x"))
			return sdk.IsDisconnected(err) && strings.Contains(err.Error(), want)
		})
	}
}

func TestDeniedAcknowledgmentIsNamed(t *testing.T) {
	t.Parallel()
	b, url := newRestrictedBroker(t)
	b.Put(t, "orders.a", "x")
	h := receive(t, url, map[string]any{"user": "no-ack", "password": "p"}).next()
	defer h.end(nil)
	await.Until(t, "the error names the permission", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		err := h.Settle(ctx, sdk.Delivered)
		return err != nil && strings.Contains(err.Error(), `Publish to "$JS.ACK.`)
	})
}

func TestAccountQuotaPausesPort(t *testing.T) {
	t.Parallel()
	b, url := newRestrictedBroker(t)
	s := queuetest.NewStreamSink(t, url, map[string]any{"user": "admin", "password": "p"})
	var err error
	confirmed := 0
	for ; confirmed < 20; confirmed++ {
		if err = s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), strings.Repeat("x", 4<<10))); err != nil {
			break
		}
	}
	if !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "account") {
		t.Errorf("got %v, want a Disconnected error that names the account's limit", err)
	}
	if n := len(b.Messages(t, "ORDERS")); n != confirmed {
		t.Errorf("the stream has %d messages, but %d were confirmed", n, confirmed)
	}
}

func TestStalledConsumerReachesStatus(t *testing.T) {
	t.Parallel()
	nextYear := time.Now().AddDate(1, 0, 0)
	for want, cfg := range map[string]jetstream.ConsumerConfig{
		"raise the consumer's max_bytes": {Durable: "fairlead", MaxRequestMaxBytes: 500},
		"nats consumer resume":           {Durable: "fairlead", PauseUntil: &nextYear},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			b := queuetest.NewNATS(t, natsd.Config{})
			if _, err := b.Stream(t, jetstream.StreamConfig{}).CreateConsumer(t.Context(), cfg); err != nil {
				t.Fatal(err)
			}
			b.Put(t, "orders.a", strings.Repeat("x", 1000))
			h := adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: map[string]any{
				"broker": b.Server.URL(), "stream": "ORDERS", "consumer": "fairlead", "timeout": "500ms",
			}})
			// On a busy machine, a timeout may be reported first.
			await.Until(t, "the status has the remedy", func() bool { return strings.Contains(h.WaitBackingOff("in"), want) })
			if cfg.PauseUntil != nil {
				if _, err := b.JS.ResumeConsumer(t.Context(), "ORDERS", "fairlead"); err != nil {
					t.Fatal(err)
				}
				h.WaitItems("in", 1)
			}
		})
	}
}

func TestLoweredRequestLimitIsAdopted(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	stream := b.Stream(t, jetstream.StreamConfig{})
	cfg := jetstream.ConsumerConfig{Durable: "fairlead", MaxRequestExpires: 100 * time.Millisecond}
	if _, err := stream.CreateConsumer(t.Context(), cfg); err != nil {
		t.Fatal(err)
	}
	h := adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: map[string]any{
		"broker": b.Server.URL(), "stream": "ORDERS", "consumer": "fairlead", "timeout": "500ms",
	}})
	await.Until(t, "a pull request", func() bool { return b.Consumer(t).NumWaiting > 0 })
	cfg.MaxRequestBatch = 1
	if _, err := stream.UpdateConsumer(t.Context(), cfg); err != nil {
		t.Fatal(err)
	}
	h.WaitBackingOff("in")
	b.Put(t, "orders.a", "x")
	h.WaitItems("in", 1)
}
