package queuetest

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"maps"
	"strconv"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
)

// NATS is a NATS server that can be restarted on the same address.
type NATS struct {
	Config natsd.Config
	Server *natsd.Server
	Conn   *nats.Conn // the test's own connection
	JS     jetstream.JetStream
}

// NewNATS starts a server that runs until the test ends.
func NewNATS(t testing.TB, cfg natsd.Config) *NATS {
	t.Helper()
	cfg.Dir = t.TempDir()
	// The port stays reserved while the broker is stopped.
	port, release, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	cfg.Addr = cmp.Or(cfg.Addr, "127.0.0.1:"+strconv.Itoa(port))
	b := &NATS{Config: cfg}
	b.Start(t)
	t.Cleanup(b.Stop)
	return b
}

// Start starts a stopped server and connects to it.
func (b *NATS) Start(t testing.TB) {
	t.Helper()
	s, err := natsd.Start(b.Config)
	if err != nil {
		t.Fatal(err)
	}
	b.Server, b.Config.Addr = s, s.Addr()
	b.Conn, err = nats.Connect(s.URL(), nats.UserInfo(b.Config.User, b.Config.Password), nats.NoReconnect(), nats.Timeout(await.Limit), b.trust())
	if err != nil {
		t.Fatal(err)
	}
	if b.JS, err = jetstream.New(b.Conn, jetstream.WithDefaultTimeout(time.Minute)); err != nil {
		t.Fatal(err)
	}
}

// trust lets the test's own connection accept the broker's certificate.
func (b *NATS) trust() nats.Option {
	if b.Config.TLS == nil {
		return func(*nats.Options) error { return nil }
	}
	return nats.Secure(&tls.Config{InsecureSkipVerify: true})
}

// Stop stops the server if it is running. Its data stays on disk.
func (b *NATS) Stop() {
	if b.Server != nil {
		b.Conn.Close()
		b.Server.Stop()
		b.Server = nil
	}
}

// Stream creates a stream. The name defaults to ORDERS, and the subjects to "orders.>".
func (b *NATS) Stream(t testing.TB, cfg jetstream.StreamConfig) jetstream.Stream {
	t.Helper()
	if cfg.Name == "" {
		cfg.Name = "ORDERS"
	}
	if cfg.Subjects == nil {
		cfg.Subjects = []string{"orders.>"}
	}
	// After deleting its last stream, NATS removes the empty directory in the background, which can
	// make the next creation fail.
	const createFailed = 10049
	var s jetstream.Stream
	var err error
	await.Until(t, "the stream's store is created", func() bool {
		s, err = b.JS.CreateStream(t.Context(), cfg)
		var refused *jetstream.APIError
		return !errors.As(err, &refused) || refused.ErrorCode != createFailed
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Put publishes a message and returns its sequence number.
func (b *NATS) Put(t testing.TB, subject, content string, opts ...jetstream.PublishOpt) uint64 {
	t.Helper()
	ack, err := b.JS.Publish(t.Context(), subject, []byte(content), opts...)
	if err != nil {
		t.Fatal(err)
	}
	return ack.Sequence
}

// Messages returns everything that a stream holds.
func (b *NATS) Messages(t testing.TB, stream string) []*jetstream.RawStreamMsg {
	t.Helper()
	s, err := b.JS.Stream(context.WithoutCancel(t.Context()), stream)
	if err != nil {
		t.Fatal(err)
	}
	var all []*jetstream.RawStreamMsg
	st := s.CachedInfo().State
	for seq := st.FirstSeq; seq <= st.LastSeq && st.Msgs > 0; seq++ {
		m, err := s.GetMsg(t.Context(), seq)
		if err == nil {
			all = append(all, m)
		}
	}
	return all
}

// Consumer returns the state of the consumer "fairlead" on stream ORDERS.
func (b *NATS) Consumer(t testing.TB) *jetstream.ConsumerInfo {
	t.Helper()
	c, err := b.JS.Consumer(t.Context(), "ORDERS", "fairlead")
	if err != nil {
		t.Fatal(err)
	}
	return c.CachedInfo()
}

// NewStreamSink opens a port to subject orders.in of stream ORDERS.
func NewStreamSink(t testing.TB, url string, more map[string]any) sdk.Prober {
	t.Helper()
	properties := map[string]any{"broker": url, "stream": "ORDERS", "subject": "orders.in"}
	for k, v := range more {
		properties[k] = v
	}
	maps.DeleteFunc(properties, func(_ string, v any) bool { return v == nil })
	s := OpenSink(t, properties)
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return s.(sdk.Prober)
}
