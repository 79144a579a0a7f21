package main

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// endpoint is shared by all sessions of one receive location or send port. Its configuration does
// not change.
type endpoint struct {
	props connection
	addr  string
	log   *slog.Logger
	zone  *time.Location // of LIST output
	names nameCodec
	// sessions counts sessions, to number them in the trace.
	sessions atomic.Int64
	// dialer also opens data connections.
	dialer *netconf.Dialer
	// relative means that some directory is relative to the login directory.
	relative bool
	// noMLSD is set if the server advertised MLSD but then rejected it.
	noMLSD atomic.Bool
	// nlst is set once LIST has proved unusable.
	nlst atomic.Bool
	// oddLines limits the warning about unparsable LIST lines to one.
	oddLines sync.Once
	// pipelining is learned by the first session that tries.
	pipelining pipelining
	active     activeState
}

// newEndpoint returns an endpoint that uses the given directories.
func newEndpoint(ctx context.Context, props connection, log *slog.Logger, directories ...string) (*endpoint, error) {
	host, port, err := props.hostPort()
	if err != nil {
		return nil, sdk.PropertyErrorf("address", "%v", err)
	}
	if props.TLS == netconf.TLSAuto {
		props.TLS = props.AutoTLS(host, props.Password != "" || props.Account != "")
	}
	zone, err := props.zone()
	if err != nil {
		return nil, err
	}
	names, err := props.names()
	if err != nil {
		return nil, err
	}
	dialer, err := netconf.Open(ctx, props.Client, props.Timeout.D())
	if err != nil {
		return nil, err
	}
	e := &endpoint{props: props, addr: net.JoinHostPort(host, port), dialer: dialer, log: log, zone: zone, names: names}
	if props.NoPipelining {
		e.pipelining.state.Store(pipeliningOff)
	}
	for _, dir := range directories {
		e.relative = e.relative || !strings.HasPrefix(dir, "/")
	}
	return e, nil
}

// limits configures the connection pool. Sessions enforce the timeout themselves.
func (e *endpoint) limits() files.Limits {
	return files.Limits{
		Connections: e.props.Connections, Shared: 1,
		Account: e.props.User + "@" + strings.ToLower(e.addr), AccountConnections: e.props.ConnectionLimit,
		Login: sdk.Account{
			Server: e.addr, User: e.props.User, Secret: e.props.Password + e.props.Account,
			Method: fmt.Sprintln(e.props.TLS, e.props.ClientCertificate),
		},
	}
}
