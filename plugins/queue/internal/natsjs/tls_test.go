package natsjs_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestTLSRequiresMatchingCA(t *testing.T) {
	t.Parallel()
	cfg, ca := queuetest.Certificate(t)
	_, otherCA := queuetest.Certificate(t)
	b := queuetest.NewNATS(t, natsd.Config{TLS: cfg})
	b.Stream(t, jetstream.StreamConfig{})
	url := strings.Replace(b.Server.URL(), "nats://", "tls://", 1)
	for name, c := range map[string]struct {
		url        string
		properties map[string]any
		ok         bool
	}{
		"tls:// with the CA":        {url, map[string]any{"ca_file": ca}, true},
		"nats:// with the CA":       {b.Server.URL(), map[string]any{"ca_file": ca}, true},
		"tls:// with another CA":    {url, map[string]any{"ca_file": otherCA}, false},
		"tls:// with the system's":  {url, nil, false},
		"CA file that is not there": {url, map[string]any{"ca_file": filepath.Join(t.TempDir(), "none.pem")}, false},
	} {
		err := queuetest.NewStreamSink(t, c.url, c.properties).Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x"))
		if c.ok && err != nil || !c.ok && !sdk.IsDisconnected(err) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTLSDoesNotFallBackToPlainText(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	url := strings.Replace(b.Server.URL(), "nats://", "tls://", 1)
	if err := queuetest.NewStreamSink(t, url, nil).Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); !sdk.IsDisconnected(err) {
		t.Errorf("got %v, want a Disconnected error", err)
	}
}
