package main

import (
	"log/slog"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestRemoteServerWithoutTLSIsRefusedByDefault(t *testing.T) {
	server := startServer(t)
	p, err := sdk.DecodeProperties[sendProperties]([]byte(`{"address": "mail.example", "user": "u", "password": "p", "from": "a@example.com", "to": "b@example.com"}`))
	if err != nil {
		t.Fatal(err)
	}
	s, err := openSink(mailtest.DialOnly(t, server.addr), p, sdk.Env{Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	err = s.Send(t.Context(), message(nil, sdk.InlinePart("", "", []byte("order"))))
	mailtest.Contains(t, err, "tls: none")
}
