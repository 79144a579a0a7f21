package main

import (
	"crypto/tls"
	"log/slog"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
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

func TestRemoteRelayGetsTLSIfItOffersIt(t *testing.T) {
	selfSigned, err := certificates.New(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	offer := &tls.Config{Certificates: []tls.Certificate{selfSigned.Certificate}}
	for _, c := range []struct {
		offer     *tls.Config
		tls       string
		encrypted bool
	}{{offer, "auto", true}, {offer, "none", false}, {nil, "auto", false}} {
		server := startServer(t)
		server.down()
		server.tls = c.offer
		server.up(t, server.addr)
		p, err := sdk.DecodeProperties[sendProperties]([]byte(`{"address": "mail.example", "tls": "` + c.tls + `", "from": "a@example.com", "to": "b@example.com"}`))
		if err != nil {
			t.Fatal(err)
		}
		s, err := openSink(mailtest.DialOnly(t, server.addr), p, sdk.Env{Log: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		err = s.Send(t.Context(), message(nil, sdk.InlinePart("", "", []byte("order"))))
		s.Close()
		if len(server.accepted()) != 1 || server.encrypted != c.encrypted {
			t.Errorf("offered %t, tls: %s: encrypted %t, error %v", c.offer != nil, c.tls, server.encrypted, err)
		}
	}
}
