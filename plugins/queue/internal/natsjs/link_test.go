package natsjs

import (
	"log/slog"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func TestClientStopsReconnectingAfterARefusal(t *testing.T) {
	t.Parallel()
	d, err := natsd.Start(natsd.Config{Dir: t.TempDir(), User: "edi", Password: "right"})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Stop()
	l := newLink(t.Context(), &Config{Servers: d.URL(), User: "edi", Password: "right", Timeout: waitTimeout}, slog.New(slog.DiscardHandler))
	defer l.close()
	c, err := l.connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	c.nc.Opts.Password = "expired"
	c.nc.Opts.IgnoreAuthErrorAbort = true // only the link can close the connection now
	c.nc.Opts.MaxReconnect = -1
	if err := c.nc.ForceReconnect(); err != nil {
		t.Fatal(err)
	}
	await.Success(t, waitTimeout, func() error {
		if !c.nc.IsClosed() {
			return nats.ErrConnectionReconnecting
		}
		return nil
	})
}
