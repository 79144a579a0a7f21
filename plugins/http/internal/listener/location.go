// Package listener is the receiving side of the http adapter. It authenticates a request, receives
// its whole body, submits it to the runtime, and turns the runtime's answer into a response.
//
// Locations with the same address share one server. The runtime remembers idempotency keys, so this
// package has no state that must survive a failover.
package listener

import (
	"context"
	"net/http"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/plugins/internal/httpserver"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Receiver returns the adapter's receiving side.
func Receiver() sdk.Receiver {
	return newReceiver(time.Second)
}

func newReceiver(startPatience time.Duration) sdk.Receiver {
	ports := &httpserver.Ports{StartPatience: startPatience, DefaultPath: "/", Refuse: refuseUnrouted}
	return sdk.Pushed(func(ctx context.Context, p Properties, env sdk.Env) (sdk.PushedSource, error) {
		return open(ctx, p, env, ports)
	}, sdk.Listens())
}

func refuseUnrouted(w http.ResponseWriter, r *http.Request, status int) {
	for _, p := range []*problem{problemPath, problemNotFound, problemNotAccepting} {
		if p.status == status {
			p.write(w, r, "")
		}
	}
}

// location is a receive location.
type location struct {
	*httpserver.Location
	p   Properties
	env sdk.Env

	credentials []credential
	signature   Signature
	// diskSpace is the remaining allowance for temporary files, in bytes.
	diskSpace *semaphore.Weighted
	refusals  refusalLog
}

var _ sdk.Examiner = (*location)(nil)

func open(ctx context.Context, properties Properties, env sdk.Env, ports *httpserver.Ports) (sdk.PushedSource, error) {
	l := &location{p: properties, env: env, signature: properties.signature(), diskSpace: semaphore.NewWeighted(properties.MaxBuffered)}
	l.Location = &httpserver.Location{Listen: l.p.Listen, Path: l.p.Path, MaxConnections: l.p.MaxConnections, Env: env, Serve: l.serve}
	var err error
	if l.TLS, err = netconf.OpenServer(ctx, properties.ServerTLS); err != nil {
		return nil, err
	}
	if l.credentials, err = newCredentials(properties); err != nil {
		return nil, err
	}
	if err := l.Open(ctx, ports); err != nil {
		return nil, err
	}
	return l, nil
}

// Examine implements [sdk.Examiner].
func (l *location) Examine(ctx context.Context, x *sdk.Examination) error {
	if l.p.Auth == authNone && !l.p.VerifiesClients() {
		x.Warn("auth is none: anyone who can reach %s can submit messages", l.p.Listen)
	}
	return l.Location.Examine(ctx, x)
}
