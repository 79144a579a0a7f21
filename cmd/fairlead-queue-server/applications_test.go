package main

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// appServer is a single server with a port for applications. A token's secret is its name.
type appServer struct {
	*queues
	address string
}

func startAppServer(t *testing.T, grants map[string]string) *appServer {
	t.Helper()
	s := settingsOf(t, "a")
	certify(t, &s, newAuthority(t))
	s.ClientListen = "127.0.0.1:0"
	a := &appServer{queues: startServer(t, s)}
	if problem := a.grant(t, grants); problem != "" {
		t.Fatal(problem)
	}
	return a
}

// grant replaces all tokens.
func (a *appServer) grant(t *testing.T, grants map[string]string) (problem string) {
	t.Helper()
	s := a.settings
	for name, queues := range grants {
		hash := sha256.Sum256([]byte(name))
		s.Tokens = append(s.Tokens, queueserver.Token{Name: name, SHA256: hash[:], Queues: strings.Split(queues, ",")})
	}
	if err := a.change(s); err != nil {
		t.Fatal(err)
	}
	a.address, problem = a.apps.apply()
	return problem
}

func (a *appServer) dial(t *testing.T, options ...nats.Option) (*nats.Conn, error) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(a.settings.CA)
	conn, err := nats.Connect("tls://"+a.address, append(options, nats.Secure(&tls.Config{RootCAs: roots}), nats.NoReconnect(), nats.Timeout(time.Minute),
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}))...)
	if err == nil {
		t.Cleanup(conn.Close)
	}
	return conn, err
}

func (a *appServer) login(t *testing.T, token string) jetstream.JetStream {
	t.Helper()
	conn, err := a.dial(t, nats.Token(token))
	if err != nil {
		t.Fatal(err)
	}
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	return js
}

func TestApplicationsPutAndGet(t *testing.T) {
	a := startAppServer(t, map[string]string{"shop": "orders:put", "erp": "orders:get"})
	shop, contents := a.login(t, "shop"), []string{"", "small", strings.Repeat("large\r\n", 1<<17)}
	for _, content := range contents {
		for range 2 {
			if _, err := shop.Publish(t.Context(), "queue.orders", []byte(content), jetstream.WithMsgID("id"+content[:min(len(content), 5)])); err != nil {
				t.Fatal(err)
			}
		}
	}
	reader, err := a.login(t, "erp").Consumer(t.Context(), "orders", "app")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range contents {
		m, err := reader.Next(jetstream.FetchMaxWait(time.Minute))
		if err != nil || string(m.Data()) != want {
			t.Fatalf("want a message of %d bytes, got another (%v)", len(want), err)
		}
		if err := m.DoubleAck(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if info, err := reader.Info(t.Context()); err != nil || info.NumPending != 0 || info.NumAckPending != 0 {
		t.Errorf("messages are left: %+v, %v", info, err)
	}
}

func TestApplicationsAreLimitedToTheirQueues(t *testing.T) {
	a := startAppServer(t, map[string]string{"shop": "orders:put,invoices:get"})
	refused := func(what string, do func(*nats.Conn) error) {
		t.Helper()
		conn := a.login(t, "shop").Conn()
		if err := errors.Join(do(conn), conn.FlushTimeout(time.Minute)); err != nil {
			t.Fatal(what, err)
		}
		if err := conn.LastError(); !errors.Is(err, nats.ErrPermissionViolation) {
			t.Errorf("%s: got %v, want a permissions violation", what, err)
		}
	}
	for _, subject := range []string{
		"queue.payments", "queue.invoices", "queue.*", "dead.orders", "kept.owner.x", "_INBOX.other.1", "$SYS.REQ.SERVER.PING",
		"$JS.API.STREAM.PURGE.orders", "$JS.API.STREAM.DELETE.orders", "$JS.API.STREAM.UPDATE.orders", "$JS.API.STREAM.CREATE.orders",
		"$JS.API.STREAM.LIST", "$JS.API.STREAM.INFO.kept~content", "$JS.API.STREAM.MSG.GET.orders",
		"$JS.API.CONSUMER.CREATE.invoices.app", "$JS.API.CONSUMER.DELETE.invoices.app",
		"$JS.API.CONSUMER.MSG.NEXT.orders.app", "$JS.API.CONSUMER.MSG.NEXT.invoices.fairlead",
		"$JS.ACK.invoices.fairlead.1.1.1.1.0", "$JS.ACK.orders.app.1.1.1.1.0", "$JS.ACK.invoices.app.orders.fairlead.1.1.1.1.0",
	} {
		refused("publish to "+subject, func(c *nats.Conn) error { return c.Publish(subject, []byte("x")) })
	}
	for _, subject := range []string{">", "queue.orders", "_INBOX.>", "_INBOX.*.*", "*.name.*"} {
		refused("subscribe to "+subject, func(c *nats.Conn) error { _, err := c.SubscribeSync(subject); return err })
	}
	refused("reply to another queue", func(c *nats.Conn) error { return c.PublishRequest("queue.orders", "queue.payments", nil) })
	refused("trace to another queue", func(c *nats.Conn) error {
		return c.PublishMsg(&nats.Msg{Subject: "queue.orders", Header: nats.Header{"Nats-Trace-Dest": {"queue.payments"}}})
	})
	if n := a.ns.GlobalAccount().JetStreamUsage().Streams; n != 0 {
		t.Errorf("refused operations created %d streams", n)
	}
}

func TestClientPortSendsInfoAfterTheFirstPong(t *testing.T) {
	a := startAppServer(t, map[string]string{"shop": "orders"})
	start := time.Now()
	conn := a.login(t, "shop").Conn()
	if time.Since(start) >= conn.Opts.Timeout {
		t.Error("the client has waited for INFO until its timeout")
	}
	if servers := conn.DiscoveredServers(); len(servers) > 0 || conn.ConnectedServerId() != "fairlead" {
		t.Errorf("the client knows of the servers %q and %q behind the gateway", conn.ConnectedServerId(), servers)
	}
}

func TestClientPortRequiresAValidToken(t *testing.T) {
	a := startAppServer(t, map[string]string{"shop": "orders", "erp": "orders"})
	shop, erp := a.login(t, "shop"), a.login(t, "erp")
	a.grant(t, map[string]string{"erp": "orders"})
	eventually(t, time.Minute, func() string {
		if !shop.Conn().IsClosed() {
			return "the connection of a removed token is open"
		}
		return ""
	})
	if _, err := erp.Publish(t.Context(), "queue.orders", nil); err != nil {
		t.Errorf("another token: %v", err)
	}
	for name, credentials := range map[string]nats.Option{
		"no credentials": nats.Name("anonymous"), "removed token": nats.Token("shop"),
		"adapters' password": nats.UserInfo(a.settings.User, a.settings.Password),
	} {
		if _, err := a.dial(t, credentials); !errors.Is(err, nats.ErrAuthorization) {
			t.Errorf("%s: got %v, want an authorization violation", name, err)
		}
	}
	if _, err := a.dial(t, nats.UserInfo("anyone", "erp")); err != nil {
		t.Errorf("token as password: %v", err)
	}
	if a.grant(t, nil); a.address != "" {
		t.Errorf("%s is open without tokens", a.address)
	}
}

func TestClientPortInUseIsReportedAndRetried(t *testing.T) {
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	a := startAppServer(t, nil)
	a.settings.ClientListen = other.Addr().String()
	if problem := a.grant(t, map[string]string{"shop": "orders"}); !strings.Contains(problem, "queue_server.client_listen") {
		t.Errorf("got %q, want the setting to change", problem)
	}
	makeQueue(t, connect(t, a.queues), "orders", 1)
	other.Close()
	eventually(t, time.Minute, func() string { _, problem := a.apps.apply(); return problem })
}
