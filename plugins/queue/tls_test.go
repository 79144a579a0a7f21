package main

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/sdk"
)

// certificate creates a certificate for 127.0.0.1 and a CA file that trusts it.
func certificate(t *testing.T) (*tls.Config, string) {
	t.Helper()
	made, err := certificates.New(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(file, made.PEM(), 0o600); err != nil {
		t.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{made.Certificate}, MinVersion: tls.VersionTLS12}, file
}

func TestTLSRequiresMatchingCA(t *testing.T) {
	t.Parallel()
	cfg, ca := certificate(t)
	_, otherCA := certificate(t)
	b := newBroker(t, natsd.Config{TLS: cfg})
	b.stream(t, jetstream.StreamConfig{})
	url := strings.Replace(b.s.URL(), "nats://", "tls://", 1)
	for name, c := range map[string]struct {
		url        string
		properties map[string]any
		ok         bool
	}{
		"tls:// with the CA":        {url, map[string]any{"ca_file": ca}, true},
		"nats:// with the CA":       {b.s.URL(), map[string]any{"ca_file": ca}, true},
		"tls:// with another CA":    {url, map[string]any{"ca_file": otherCA}, false},
		"tls:// with the system's":  {url, nil, false},
		"CA file that is not there": {url, map[string]any{"ca_file": filepath.Join(t.TempDir(), "none.pem")}, false},
	} {
		err := newSink(t, c.url, c.properties).Send(t.Context(), message(newID(t), "x"))
		if c.ok && err != nil || !c.ok && !sdk.IsDisconnected(err) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTLSDoesNotFallBackToPlainText(t *testing.T) {
	t.Parallel()
	b := newBroker(t, natsd.Config{})
	b.stream(t, jetstream.StreamConfig{})
	url := strings.Replace(b.s.URL(), "nats://", "tls://", 1)
	if err := newSink(t, url, nil).Send(t.Context(), message(newID(t), "x")); !sdk.IsDisconnected(err) {
		t.Errorf("got %v, want a Disconnected error", err)
	}
}
