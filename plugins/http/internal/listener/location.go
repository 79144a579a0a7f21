// Package listener is the receiving side of the http adapter. It authenticates a request, receives
// its whole body, submits it to the runtime, and turns the runtime's answer into a response.
//
// Locations with the same address share one server. The runtime remembers idempotency keys, so this
// package has no state that must survive a failover.
package listener

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

const (
	// bindPatience is how long opening waits for a port that its previous owner may still hold. After
	// that, the runtime reports the error and opens the location again.
	bindPatience = time.Second
	bindInterval = 10 * time.Millisecond
)

// Receiver returns the adapter's receiving side.
func Receiver() sdk.Receiver {
	return sdk.Pushed((&ports{startPatience: time.Second}).open, sdk.Listens())
}

// location is a receive location.
type location struct {
	sdk.Intake
	p     Properties
	env   sdk.Env
	ports *ports

	tls         *netconf.Server // nil without TLS
	credentials []credential
	signature   Signature
	// diskSpace is the remaining allowance for temporary files, in bytes.
	diskSpace *semaphore.Weighted
	refusals  refusalLog

	// starting ends startPatience after the location has opened.
	starting context.Context
	stop     context.CancelFunc
}

var _ sdk.Examiner = (*location)(nil)

func (p *ports) open(ctx context.Context, properties Properties, env sdk.Env) (sdk.PushedSource, error) {
	l := &location{p: properties, env: env, ports: p, signature: properties.signature(), diskSpace: semaphore.NewWeighted(properties.MaxBuffered)}
	var err error
	if l.tls, err = netconf.OpenServer(ctx, properties.ServerTLS); err != nil {
		return nil, err
	}
	if l.credentials, err = newCredentials(properties); err != nil {
		return nil, err
	}
	if env.Examining {
		return l, nil
	}
	if err := l.listen(ctx); err != nil {
		return nil, err
	}
	return l, nil
}

// listen adds the location to its port.
func (l *location) listen(ctx context.Context) error {
	patience, cancel := context.WithTimeout(ctx, bindPatience)
	defer cancel()
	for {
		l.starting, l.stop = context.WithTimeout(context.WithoutCancel(ctx), l.ports.startPatience)
		err := l.ports.attach(ctx, l)
		if err == nil {
			return nil
		}
		l.stop()
		if !pause.For(patience, bindInterval) {
			return err
		}
	}
}

func (l *location) awaitStart() {
	if l.Accepting() {
		return
	}
	select {
	case <-l.Started():
	case <-l.starting.Done():
	}
}

// Close implements [sdk.PushedSource].
func (l *location) Close() error {
	if l.stop != nil {
		l.stop()
		l.ports.detach(l)
	}
	return nil
}

// Examine implements [sdk.Examiner].
func (l *location) Examine(ctx context.Context, x *sdk.Examination) error {
	if l.tls != nil {
		leaf := l.tls.Leaf()
		x.Step("load certificate", fmt.Sprintf("for %v, valid until %s", append([]string{leaf.Subject.CommonName}, leaf.DNSNames...), leaf.NotAfter.Format(time.DateOnly)))
	}
	switch {
	case l.p.Auth == authNone && !l.p.VerifiesClients():
		x.Warn("auth is none: anyone who can reach %s can submit messages", l.p.Listen)
	case l.tls == nil && (l.p.Auth == authBasic || l.p.Auth == authBearer || l.p.Auth == authAPIKey):
		x.Warn("credentials travel unencrypted; set tls, unless a load balancer terminates TLS")
	}
	listener, err := sdk.Listen(ctx, l.p.Listen)
	if err != nil {
		x.Warn("%v; this is expected if a deployed location already listens there", err)
		return nil
	}
	x.Step("listen", l.p.Listen+" is available")
	return listener.Close()
}
