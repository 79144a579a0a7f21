package main

import (
	"context"
	"crypto/tls"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// startPatience is how long a message waits for the source that a deployment has just opened.
const startPatience = 5 * time.Second

// connections is the state that a source passes on to its successor. Senders keep a connection for
// days, and some lose a message when it closes.
type connections struct {
	// ctx ends when the latest source closes, so that connections survive a pause.
	ctx    context.Context
	cancel context.CancelFunc
	tasks  sync.WaitGroup
	open   atomic.Int64
	latest atomic.Pointer[source]
	// lost is the last message that was refused without its sender's knowledge.
	lost atomic.Pointer[alert]
}

func newConnections() *connections {
	c := &connections{}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

func (c *connections) lostText() string {
	if a := c.lost.Load(); a != nil && time.Since(a.at) < alertTime {
		return a.text
	}
	return ""
}

// refresh gives a connection the latest settings. It fails if they would not admit the sender.
func (c *session) refresh() error {
	for {
		c.outdated = sdk.Superseded(c.ctx, &c.intake)
		latest := c.latest.Load()
		if latest == c.source {
			return c.verifyClient()
		}
		if err := c.adopt(latest); err != nil {
			return err
		}
	}
}

func (c *session) adopt(latest *source) error {
	c.source = latest
	c.verified = time.Time{}
	select {
	case <-c.intake.Started():
	case <-c.ctx.Done():
	case <-time.After(startPatience):
	}
	if err := c.checkAddress(c.conn); err != nil {
		return err
	}
	if _, isTLS := c.conn.(*tls.Conn); isTLS != (c.tls != nil) {
		return errors.New("a deployment has turned TLS on or off")
	}
	return nil
}

func (c *session) verifyClient() error {
	if time.Since(c.verified) < netconf.ClientTrustTime {
		return nil
	}
	c.verified = time.Now()
	secured, isTLS := c.conn.(*tls.Conn)
	if !isTLS || !c.props.serverTLS().VerifiesClients() {
		c.client = ""
		return nil
	}
	chain := secured.ConnectionState().PeerCertificates
	if len(chain) == 0 {
		return errors.New("the location now requires a client certificate")
	}
	return c.server.VerifyClient(chain[0], chain[1:])
}
