package main

import (
	"log/slog"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestRemoteServerWithoutTLSIsRefusedByDefault(t *testing.T) {
	server := startServer(t)
	p, err := sdk.DecodeProperties[receiveProperties]([]byte(`{"address": "mail.example", "user": "u", "password": "p"}`))
	if err != nil {
		t.Fatal(err)
	}
	s, err := openSource(mailtest.DialOnly(t, server.Addr()), p, sdk.Env{Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	_, err = s.List(testContext(t))
	mailtest.Contains(t, err, "tls: none")
}
