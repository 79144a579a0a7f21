package adapter

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

func TestCredentialsDoNotLeaveTheMachineUnencrypted(t *testing.T) {
	for given, refused := range map[string]bool{
		`"broker": "amqp://b:1", "queue": "q"`:                       true,
		`"broker": "amqp1://b:1", "queue": "q"`:                      true,
		`"broker": "kafka://localhost:1, kafka://b:1", "topic": "t"`: true,
		`"broker": "amqp://b:1", "queue": "q", "tls": "none"`:        false,
		`"broker": "amqp://b:1", "queue": "q", "tls": "required"`:    false,
		`"broker": "amqps://b:1", "queue": "q"`:                      false,
		`"broker": "kafka://127.0.0.1:1", "topic": "t"`:              false,
		`"broker": "nats://b:1", "stream": "S", "subject": "s"`:      false,
	} {
		_, err := sdk.DecodeProperties[sendProperties]([]byte(`{"user": "u", "password": "p", ` + given + "}"))
		if (err != nil) != refused || refused && !strings.Contains(fmt.Sprint(err), "tls: none") {
			t.Errorf("%s: %v", given, err)
		}
	}
}

func TestRemoteNATSWithoutTLSGetsNoPassword(t *testing.T) {
	server, err := natsd.Start(natsd.Config{Dir: t.TempDir(), User: "u", Password: "p"})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Stop()
	ctx := netconf.WithDial(t.Context(), func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server.Addr())
	})
	for tls, want := range map[string]string{"auto": "tls: none", "none": `stream "S" does not exist`} {
		p, err := sdk.DecodeProperties[sendProperties]([]byte(`{"broker": "nats://b.example", "user": "u", "password": "p", "stream": "S", "subject": "s", "tls": "` + tls + `"}`))
		if err != nil {
			t.Fatal(err)
		}
		sink, err := openSink(ctx, p, sdk.Env{Log: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		if err := sink.(sdk.ConnectionChecker).CheckConnection(ctx); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("tls: %s: %v; want %s", tls, err, want)
		}
		sink.Close()
	}
}
