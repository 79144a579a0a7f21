package kafka_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// newKafkaWith starts a broker with the given options and the topic orders.
func newKafkaWith(t testing.TB, opts ...kfake.Opt) *queuetest.Kafka {
	t.Helper()
	c, err := kfake.NewCluster(append(opts, kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return &queuetest.Kafka{Cluster: c}
}

// wantPause checks that a send pauses the port with the given text, or succeeds if that is empty.
func wantPause(t *testing.T, s sdk.Sink, text string) {
	t.Helper()
	err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x"))
	switch {
	case text == "" && err != nil:
		t.Errorf("send: %v", err)
	case text != "" && (!sdk.IsDisconnected(err) || !strings.Contains(err.Error(), text)):
		t.Errorf("send: %v, want Disconnected with %q", err, text)
	}
}

func TestKafkaPasswordLogins(t *testing.T) {
	t.Parallel()
	users := []kfake.Opt{kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-512", "u512", "secret"),
		kfake.Superuser("SCRAM-SHA-256", "u256", "secret"), kfake.Superuser("PLAIN", "plain", "secret")}
	cfg, ca := queuetest.Certificate(t)
	unencrypted, encrypted := newKafkaWith(t, users...), newKafkaWith(t, append(users, kfake.TLS(cfg))...)
	for name, c := range map[string]struct {
		user, mechanism string
		tls             bool
		want            string
	}{
		"SCRAM-SHA-512":                 {user: "u512"},
		"SCRAM-SHA-256":                 {user: "u256"},
		"PLAIN with TLS":                {user: "plain", tls: true},
		"PLAIN by name":                 {user: "plain", mechanism: "PLAIN"},
		"no PLAIN fallback in the open": {user: "plain", want: `log in as "plain" with SCRAM-SHA-512 and SCRAM-SHA-256:`},
		"another mechanism by name":     {user: "u256", mechanism: "SCRAM-SHA-512", want: "check user, password and sasl_mechanism"},
	} {
		t.Run(name, func(t *testing.T) {
			k, properties := unencrypted, map[string]any{"user": c.user, "password": "secret"}
			if c.mechanism != "" {
				properties["sasl_mechanism"] = c.mechanism
			}
			if c.tls {
				k, properties["ca_file"] = encrypted, ca
			}
			wantPause(t, k.Port(t, properties), c.want)
		})
	}
}

func TestKafkaClientCertificate(t *testing.T) {
	t.Parallel()
	cfg, ca := queuetest.Certificate(t)
	client, err := certificates.New(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	certFile, keyFile := filepath.Join(t.TempDir(), "crt"), filepath.Join(t.TempDir(), "key")
	if err := client.Write(certFile, keyFile); err != nil {
		t.Fatal(err)
	}
	key, err := os.ReadFile(keyFile)
	if err != nil {
		t.Fatal(err)
	}
	cfg.ClientAuth, cfg.ClientCAs = tls.RequireAndVerifyClientCert, x509.NewCertPool()
	cfg.ClientCAs.AddCert(client.Leaf)
	cfg.MaxVersion = tls.VersionTLS12 // with 1.3, the refusal races with a connection reset
	k := newKafkaWith(t, kfake.TLS(cfg))
	wantPause(t, k.Port(t, map[string]any{"ca_file": ca, "client_certificate": string(client.PEM()), "client_key": string(key)}), "")
	wantPause(t, k.Port(t, map[string]any{"ca_file": ca, "timeout": "1s"}), "connect to broker")
}

// The fake broker lacks OAUTHBEARER, so the test answers the login itself.
func TestKafkaReplacesRejectedToken(t *testing.T) {
	t.Parallel()
	var issued atomic.Int32
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token": "t0ken%d", "expires_in": 3600}`, issued.Add(1))
	}))
	defer issuer.Close()
	k := newKafkaWith(t)
	k.ControlKey(int16(kmsg.SASLHandshake), func(r kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		answer := r.ResponseKind().(*kmsg.SASLHandshakeResponse)
		if r.(*kmsg.SASLHandshakeRequest).Mechanism != "OAUTHBEARER" {
			answer.ErrorCode = kerr.UnsupportedSaslMechanism.Code
		}
		return answer, nil, true
	})
	k.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		answer := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		if string(r.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes) != "n,,\x01auth=Bearer t0ken2\x01logicalCluster=c1\x01\x01" {
			answer.SASLAuthBytes = []byte(`{"status":"invalid_token"}`)
		}
		return answer, nil, true
	})
	s := k.Port(t, map[string]any{
		"token_url": issuer.URL, "client_id": "id", "client_secret": "secret", "sasl_extensions": map[string]string{"logicalCluster": "c1"},
	})
	err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x"))
	if !nettest.IsConnectFailed(err) || !strings.Contains(err.Error(), "OAUTHBEARER login") || strings.Contains(err.Error(), "t0ken") {
		t.Errorf("got %v, want a failed login that does not quote the token", err)
	}
	wantPause(t, s, "")
	if got := issued.Load(); got != 2 {
		t.Errorf("%d tokens were issued, want 2", got)
	}
	wantPause(t, k.Port(t, map[string]any{"user": "u", "password": "p"}), "set sasl_mechanism")
}

func TestKafkaUnreachableLeaderIsNotTheMessagesFault(t *testing.T) {
	t.Parallel()
	for _, properties := range []map[string]any{{"timeout": "1s"}, {"timeout": "1s", "split": map[string]any{}}} {
		k := queuetest.NewKafka(t, 1, "orders")
		s := k.Port(t, properties)
		connector := s.(interface{ Connect(context.Context) error })
		await.Until(t, "the port to connect", func() bool { return connector.Connect(t.Context()) == nil })
		k.Down(t)
		if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); !nettest.IsConnectFailed(err) {
			t.Errorf("%v: got %v, want an error marked by ConnectFailed", properties, err)
		}
	}
}

// An unknown result would suspend or duplicate the message.
func TestKafkaProbeThatCannotConnectHasNoResult(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	s := k.Port(t, nil)
	wantPause(t, s, "")
	k.ControlKey(int16(kmsg.ApiVersions), func(kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		return nil, nil, true // new connections get no answer
	})
	await.Until(t, "the probe to report a failed connection", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		arrival, err := s.(sdk.Prober).Probe(ctx, queuetest.Message(queuetest.NewID(t), "x"))
		if err == nil {
			t.Fatalf("got %v, want an error", arrival)
		}
		return nettest.IsConnectFailed(err)
	})
}
