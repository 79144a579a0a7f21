package main

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

func TestAutoTLSEncryptsAPasswordThatLeavesTheMachine(t *testing.T) {
	for properties, want := range map[string]bool{
		`"address": "ftp.example", "password": "p"`:                                       true,
		`"address": "ftp.example"`:                                                        false,
		`"address": "127.0.0.1", "password": "p"`:                                         false,
		`"address": "127.0.0.1", "password": "p", "proxy": "socks5://proxy.example:1080"`: true,
	} {
		p, err := sdk.DecodeProperties[receiveProperties]([]byte("{" + properties + "}"))
		if err != nil {
			t.Fatal(err)
		}
		e, err := newEndpoint(t.Context(), p.connection, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if cfg, err := e.props.tlsConfig(e.dialer); err != nil || (cfg != nil) != want || (e.props.TLS == "required") != want {
			t.Errorf("%s: got tls: %s, %v, want encryption = %t", properties, e.props.TLS, err, want)
		}
	}
}

func TestRemoteServerWithoutTLSIsRefusedByDefault(t *testing.T) {
	server := startServer(t, ftpd.Config{})
	ctx := netconf.WithDial(t.Context(), func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server.Addr())
	})
	server.props["address"] = "ftp.example"
	s, err := openSource(ctx, decode[receiveProperties](t, server.props), testEnv(t))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if _, err := s.List(testContext(t)); err == nil || !strings.Contains(err.Error(), "tls: none") {
		t.Errorf("got %v, want an error that names tls: none", err)
	}
}
