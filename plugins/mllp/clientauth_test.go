package main

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

func TestConnectWaitsForClientAuth(t *testing.T) {
	issued, err := certificates.New(nil, nil)
	check(t, err)
	file := filepath.Join(t.TempDir(), "cert")
	check(t, issued.Write(file, file+".key"))
	pair, err := tls.LoadX509KeyPair(file, file+".key")
	check(t, err)
	for _, c := range []struct {
		refuses, noTickets, acknowledged bool
		onClose                          string
		wait                             time.Duration
	}{
		{onClose: "retry", refuses: true},
		{onClose: "accept", refuses: true, acknowledged: true},
		{onClose: "accept"},
		{onClose: "retry", noTickets: true, wait: checkTime},
		{onClose: "retry", noTickets: true, acknowledged: true},
	} {
		race.Synctest(t, func(t *testing.T) {
			near, far := net.Pipe()
			cfg := &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequestClientCert, SessionTicketsDisabled: c.noTickets}
			if c.refuses { // without an alert, like Python's asyncio
				cfg.VerifyConnection = func(tls.ConnectionState) error { return errors.Join(far.Close(), io.EOF) }
			}
			go func() { _, _ = io.Copy(io.Discard, tls.Server(far, cfg)) }()
			p, err := sdk.DecodeProperties[sendProperties]([]byte(`{"address":"localhost:2575","insecure_skip_verify":true,"on_close":"` + c.onClose + `"}`))
			check(t, err)
			ctx := netconf.WithDial(t.Context(), func(context.Context, string, string) (net.Conn, error) { return near, nil })
			s, started := &sink{props: p, dialer: netconf.NewDialer(ctx, p.Client, time.Minute), acknowledged: c.acknowledged}, time.Now()
			defer s.disconnect()
			err = s.connect(ctx)
			if nettest.IsConnectFailed(err) != c.refuses || time.Since(started) != c.wait || err != nil && !strings.Contains(err.Error(), "client_certificate") {
				t.Errorf("%+v: got %v after %v", c, err, time.Since(started))
			}
		})
	}
}

func TestFailedHandshakeIsNotTheMessagesFault(t *testing.T) {
	near, far := net.Pipe()
	check(t, far.Close())
	p, err := sdk.DecodeProperties[sendProperties]([]byte(`{"address":"localhost:2575"}`))
	check(t, err)
	ctx := netconf.WithDial(t.Context(), func(context.Context, string, string) (net.Conn, error) { return near, nil })
	if _, err := dial(ctx, p, netconf.NewDialer(ctx, p.Client, time.Minute)); !nettest.IsConnectFailed(err) {
		t.Errorf("got %v, want an error marked by ConnectFailed", err)
	}
}
