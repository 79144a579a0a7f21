// Package httpserver serves the receive locations of adapters that listen for HTTP. Locations with
// the same address share one server, which routes by path and limits connections. Authentication and
// request bodies are up to each adapter.
package httpserver

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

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

// Location is an [sdk.PushedSource] at one path of an address.
type Location struct {
	sdk.Intake
	Listen, Path   string
	MaxConnections int
	TLS            *netconf.Server // nil without TLS
	Env            sdk.Env
	Serve          http.HandlerFunc

	ports *Ports
	// starting ends StartPatience after the location has opened.
	starting context.Context
	stop     context.CancelFunc
}

// Problems returns the errors in the properties listen and path.
func Problems(listen, path string) (errs []error) {
	_, port, err := net.SplitHostPort(listen)
	number, _ := strconv.Atoi(port)
	if err != nil || number < 1 || number > 65535 {
		errs = append(errs, sdk.PropertyErrorf("listen", "%q is not HOST:PORT; use a value such as 192.0.2.10:8443, [2001:db8::10]:8443 or :8443", listen))
	}
	route := strings.TrimSuffix(path, "/*")
	if path == "" || !isPlainPath(strings.TrimSuffix(path, "/")+"/") || strings.ContainsAny(route, "*?#{}%") {
		errs = append(errs, sdk.PropertyErrorf("path", "%q is not a path; use a value such as /orders or /orders/*, without a query, placeholders or percent-encoding", path))
	}
	return errs
}

// Open adds the location to its port, unless it is only being examined.
func (l *Location) Open(ctx context.Context, ports *Ports) error {
	if l.Env.Examining {
		return nil
	}
	l.ports = ports
	patience, cancel := context.WithTimeout(ctx, bindPatience)
	defer cancel()
	for {
		l.starting, l.stop = context.WithTimeout(context.WithoutCancel(ctx), l.ports.StartPatience)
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

// location finds the Location in a source that embeds it.
func (l *Location) location() *Location { return l }

func (l *Location) awaitStart() {
	if l.Accepting() {
		return
	}
	select {
	case <-l.Started():
	case <-l.starting.Done():
	}
}

// Close implements [sdk.PushedSource].
func (l *Location) Close() error {
	if l.stop != nil {
		l.stop()
		l.ports.detach(l)
	}
	return nil
}

// Examine implements [sdk.Examiner].
func (l *Location) Examine(ctx context.Context, x *sdk.Examination) error {
	if l.TLS != nil {
		leaf := l.TLS.Leaf()
		x.Step("load certificate", fmt.Sprintf("for %v, valid until %s", append([]string{leaf.Subject.CommonName}, leaf.DNSNames...), leaf.NotAfter.Format(time.DateOnly)))
	}
	listener, err := sdk.Listen(ctx, l.Listen)
	if err != nil {
		x.Warn("%v; this is expected if a deployed location already listens there", err)
		return nil
	}
	x.Step("listen", l.Listen+" is available")
	return listener.Close()
}
