package main

import (
	"log/slog"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestAutoTLSEncryptsAPasswordThatLeavesTheMachine(t *testing.T) {
	for properties, want := range map[string]bool{
		`"address": "ftp.example", "password": "p"`:                                       true,
		`"address": "ftp.example"`:                                                        false,
		`"address": "127.0.0.1", "password": "p"`:                                         false,
		`"address": "127.0.0.1", "password": "p", "proxy": "socks5://proxy.example:1080"`: true,
	} {
		p, err := sdk.DecodeProperties[receiveProperties]([]byte(`{"tls": "auto", ` + properties + "}"))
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
