package main

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestPropertyDefaults(t *testing.T) {
	p, err := sdk.DecodeProperties[receiveProperties]([]byte(`{"address":"mail.example","user":"u","password":"p"}`))
	if err != nil {
		t.Fatal(err)
	}
	if p.Auth != "auto" || p.AfterDelivery != "delete" || p.Content != "raw" || p.TLS != "auto" || p.Timeout.String() != "30s" {
		t.Errorf("defaults are %+v", p)
	}
	for tls, want := range map[string]string{"none": "mail.example:110", "starttls": "mail.example:110", "implicit": "mail.example:995"} {
		p.TLS = tls
		if got, err := p.HostPort(ports); got != want || err != nil {
			t.Errorf("with tls: %s the address is %s (%v), want %s", tls, got, err, want)
		}
	}
}

func TestAllInvalidPropertiesAreReported(t *testing.T) {
	_, err := sdk.DecodeProperties[receiveProperties]([]byte(`{
		"address": "a:b:c", "user": "u\r\nDELE 1", "password": "p\n", "timeout": "0s", "tls": "none", "server_name": "x",
		"auth": "ntlm", "after_delivery": "move", "content": "mime"}`))
	mailtest.Contains(t, err, "address: ", "user: ", "password: ", "timeout: ", "server_name: ", "auth: ", "after_delivery: ", "content: ")
	_, err = sdk.DecodeProperties[receiveProperties]([]byte(`{"address": "a", "user": "u", "password": "p", "mailbox": "x"}`))
	mailtest.Contains(t, err, "mailbox")
}
