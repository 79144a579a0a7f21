// Package listener is the receiving side of the http adapter. It authenticates a request, receives
// its whole body, submits it to the runtime, and turns the runtime's answer into a response.
//
// Locations with the same address share one server. The runtime remembers idempotency keys, so this
// package has no state that must survive a failover.
package listener

import (
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

const (
	// bindPatience is how long opening waits for a port that its previous owner may still hold. After
	// that, the location reports the error and keeps trying.
	bindPatience = time.Second
	bindInterval = 10 * time.Millisecond
	// rebindInterval is the time between attempts after bindPatience.
	rebindInterval = 100 * time.Millisecond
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
	starting   context.Context
	stop       context.CancelFunc
	background sync.WaitGroup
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
	if !env.Examining {
		l.listen(ctx)
	}
	return l, nil
}

// listen returns once the location is listening or has reported why it is not.
func (l *location) listen(opening context.Context) {
	ctx, stop := context.WithCancel(context.WithoutCancel(opening))
	starting, started := context.WithCancel(ctx)
	l.starting, l.stop = starting, stop

	patience, cancel := context.WithTimeout(opening, bindPatience)
	defer cancel()
	err := l.attach(patience, bindInterval)
	if err != nil {
		l.env.ReportError(err)
	}
	l.background.Go(func() {
		defer started()
		pause.For(ctx, l.ports.startPatience)
	})
	l.background.Go(func() {
		if err != nil && l.attach(ctx, rebindInterval) != nil {
			return
		}
		l.env.ReportError(nil)
	})
}

// attach tries to add the location to its port until ctx is done.
func (l *location) attach(ctx context.Context, interval time.Duration) error {
	for {
		err := l.ports.attach(ctx, l)
		if err == nil || !pause.For(ctx, interval) {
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
		l.background.Wait()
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
