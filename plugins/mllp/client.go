package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// maxIdle is how long a connection is reused after its last message. Firewalls silently drop idle
// connections, and a message written to one would be in doubt.
const maxIdle = 30 * time.Second

// client is a connection to a receiver. It reads continuously, to notice a close while it is idle.
type client struct {
	props sendProperties
	conn  net.Conn
	auth  *clientAuth
	used  time.Time
	// framesCh is closed by read, after it has set err.
	framesCh chan []byte
	err      error

	receiver *receiverState
	opened   time.Time
	recent   []sentMessage // oldest first
	// spent means that the connection must not carry another message.
	spent bool
	// confirmsACKs means that the MSH-15 of an application ACK is honored.
	confirmsACKs bool
	stopParking  func() // nil unless parked
}

func dial(ctx context.Context, p sendProperties, d *netconf.Dialer) (*client, error) {
	conn, err := d.DialContext(ctx, "tcp", p.Address)
	if err != nil {
		return nil, p.MarkDialError(fmt.Errorf("connect to %s: %w", p.Address, err))
	}
	auth := &clientAuth{}
	if p.TLS != none {
		if conn, err = d.Handshake(ctx, conn, p.Address, auth.observe); err != nil {
			if netconf.Hint(err) == "" || errors.As(err, new(tls.RecordHeaderError)) { // not a certificate error
				err = fmt.Errorf("%w; set tls: none if the receiver has no TLS", err)
			}
			return nil, sdk.ConnectFailed(fmt.Errorf("connect to %s: %w", p.Address, err))
		}
	}
	c := &client{props: p, conn: conn, auth: auth, framesCh: make(chan []byte, 1)}
	go c.read()
	return c, nil
}

func (c *client) read() {
	defer close(c.framesCh)
	for r := bufio.NewReader(c.conn); ; {
		if c.err = readStart(r); c.err != nil {
			return
		}
		var message []byte
		if message, c.err = readMessage(r, int(c.props.MaxSize)); errors.Is(c.err, errFrameBytes) {
			message = blankFrameBytes(message) // the ACK's code is still valid
		} else if c.err != nil {
			return
		}
		c.framesCh <- message // close drains the channel
	}
}

func (c *client) close() {
	c.conn.Close()
	c.unpark()
	for message := range c.framesCh { // wait for read
		c.handleIdle(message)
	}
}

// exchange writes a message and waits for its ACK, which is nil if on_close accepts the message.
func (c *client) exchange(ctx context.Context, h header, message []byte) (*ack, error) {
	defer context.AfterFunc(ctx, func() { c.conn.Close() })()
	defer func() { c.used = time.Now() }()
	_ = c.conn.SetWriteDeadline(time.Now().Add(c.props.Timeout.D())) // Write reports a broken connection
	framed := frame(message)
	if n, err := c.conn.Write(framed); err != nil && n == 0 && c.props.TLS == none {
		return nil, sdk.Disconnected(fmt.Errorf("write message: %w", err))
	} else if err != nil {
		return nil, c.explain(sdk.Unanswered(fmt.Errorf("write message: %w", err)))
	}
	return c.confirm(ctx, h)
}

// explain recognizes TLS problems in the error of a connection's first message. With TLS 1.3, a client
// certificate can be refused after the message was written, which the receiver then never reads.
func (c *client) explain(err error) error {
	if err == nil || !c.used.IsZero() {
		return err
	}
	if c.props.TLS == none {
		if e, ok := errors.AsType[*noACKError](err); ok && e.ended != nil {
			return fmt.Errorf("%w; set tls: required if the receiver uses TLS", err)
		}
		return err
	}
	_ = c.conn.SetReadDeadline(time.Now().Add(lingerTime)) // a broken connection ends read too
	for range c.framesCh {                                 // wait for read
	}
	if netconf.IsRefusedHandshake(c.err) {
		return sdk.ConnectFailed(fmt.Errorf("the receiver refused the TLS connection: %w; check client_certificate", c.err))
	}
	return err
}
