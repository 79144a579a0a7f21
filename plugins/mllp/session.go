package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// lingerTime is how long a sender has to read the refusal of a message that it is still writing.
const lingerTime = time.Second

// session is a connection from a sender.
type session struct {
	*source
	conn net.Conn
	// client is the subject of the sender's certificate, or "".
	client string
	// verified is when that certificate was last checked.
	verified time.Time
	// outdated means that a change has replaced the settings, and the new ones are not in effect yet.
	outdated bool
	// replyID is the control ID of the last reply, if the sender may answer that with a CA.
	replyID string
}

// serve handles one message at a time until the connection ends.
func (s *source) serve(conn net.Conn) error {
	c := &session{source: s, conn: conn}
	if err := c.handshake(); errors.Is(err, io.EOF) { // a load balancer's health check
		return nil
	} else if err != nil {
		return fmt.Errorf("TLS handshake: %w", err)
	}
	defer context.AfterFunc(s.ctx, func() { _ = conn.SetReadDeadline(time.Now()) })()
	r := bufio.NewReader(c.conn)
	for c.readWithin(c.props.IdleTimeout.D()) {
		if err := readStart(r); errors.Is(err, io.EOF) || errors.Is(err, os.ErrDeadlineExceeded) {
			return nil
		} else if err != nil {
			return err
		}
		if err := c.receive(r); err != nil {
			return err
		}
	}
	// A sender that asks for no ACKs takes a clean close for success.
	if waiting, _ := r.Peek(r.Buffered()); bytes.IndexByte(waiting, startBlock) >= 0 {
		return errors.New("the location stopped while a message was waiting")
	}
	return nil
}

// receive reads and handles a message whose frame has started. An error closes the connection.
func (c *session) receive(r *bufio.Reader) error {
	if err := c.refresh(); err != nil {
		return err
	}
	end, _ := c.intake.Begin() // even a refusal needs the message's header, so Submit decides
	defer end()
	if !c.readWithin(c.props.Timeout.D()) {
		return errors.New("the location stopped while a message was arriving")
	}
	message, err := readMessage(r, c.props.MaxSize)
	switch {
	case errors.Is(err, errTooLarge):
		return c.refuseOversized(message)
	case errors.Is(err, errNoFinalCR) && c.ctx.Err() == nil:
		// The byte may be inside a message that was cut off, so ask for the message again.
		return errors.Join(err, c.acknowledge(headerForRefusal(message), rejected, "Frame must end with 0x1C 0x0D", nil))
	case err != nil && !errors.Is(err, errFrameBytes): // handle refuses those
		return err
	}
	return c.handle(message)
}

// readWithin sets the read deadline. It returns false if the source is closed. The order keeps it
// from overwriting the deadline that Close sets.
func (c *session) readWithin(d time.Duration) bool {
	_ = c.conn.SetReadDeadline(time.Now().Add(d)) // the next read reports a broken connection
	return c.ctx.Err() == nil
}

func (c *session) handshake() error {
	if c.tls == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.ctx, c.props.Timeout.D())
	defer cancel()
	secured := tls.Server(c.conn, c.tls)
	if err := secured.HandshakeContext(ctx); err != nil {
		c.linger()
		return err
	}
	if chain := secured.ConnectionState().PeerCertificates; len(chain) > 0 {
		c.client = chain[0].Subject.String()
	}
	c.conn = secured
	c.verified = time.Now()
	return nil
}

// linger gives the sender time to read a refusal, which an immediate reset could discard.
func (c *session) linger() {
	if c.readWithin(lingerTime) {
		_, _ = io.Copy(io.Discard, c.conn) // the connection is closed next
	}
}

func (c *session) refuseOversized(start []byte) error {
	h := headerForRefusal(start)
	c.reportRefused(h, fmt.Sprintf("the message exceeds max_size (%d bytes)", c.props.MaxSize))
	if c.acknowledge(h, failed, fmt.Sprintf("Message exceeds %d bytes", c.props.MaxSize), nil) == nil {
		c.linger()
	}
	return fmt.Errorf("message %q exceeds max_size (%d bytes)", printable(h.field(mshControlID)), c.props.MaxSize)
}

func (c *session) reportRefused(h header, reason string) {
	c.env.ReportRefused(messageName(h), fmt.Sprintf("%s (sent from %s)", reason, remoteAddress(c.conn)))
}

func messageName(h header) string {
	return printable(h.field(mshSendingApplication)) + "|" + printable(h.field(mshSendingFacility)) + "|" + printable(h.field(mshControlID))
}

// handle delivers and acknowledges a message. An error closes the connection. The ACK's text is
// fixed, because the runtime's reasons may name internal systems.
func (c *session) handle(message []byte) error {
	if c.confirmsReply(message) {
		return nil
	}
	h, err := checkMessage(message)
	if err != nil {
		c.warn("message refused", "from", c.conn.RemoteAddr().String(), "control_id", printable(h.field(mshControlID)), "error", err)
		c.reportRefused(h, err.Error())
		return c.acknowledge(h, failed, refusalText(err), nil)
	}
	answer := c.deliver(h, message)
	defer answer.Close()
	switch answer.Outcome {
	case sdk.Accepted:
		c.env.ReportError(nil)
		return c.acknowledge(h, accepted, "", answer.Response)
	case sdk.Rejected, sdk.Conflict:
		return c.acknowledge(h, failed, "Message cannot be processed", answer.Response)
	case sdk.Unavailable:
		return c.acknowledge(h, rejected, "Temporarily unavailable so please resend later", answer.Response)
	default: // any ACK could be wrong; without one, the sender resends
		return fmt.Errorf("message %q was not acknowledged: %s", printable(h.field(mshControlID)), answer.Reason)
	}
}

// deliver submits a message. If the sender would not be told of a failure, deliver retries until
// the timeout.
func (c *session) deliver(h header, message []byte) sdk.Answer {
	r := c.request(h, message)
	for deadline := time.Now().Add(r.Timeout); ; {
		answer := sdk.Answer{Outcome: sdk.Unavailable}
		if !c.outdated {
			answer = c.intake.Submit(c.ctx, r)
		}
		if answer.Outcome != sdk.Unavailable || h.ackLevel(rejected, c.props.ACK) != "" || !c.sleep() {
			return answer
		}
		if r.Timeout = time.Until(deadline); r.Timeout <= 0 {
			return answer
		}
		if err := c.refresh(); err != nil {
			return sdk.Answer{Outcome: sdk.Undecided, Reason: err.Error()}
		}
	}
}

func (c *session) request(h header, message []byte) sdk.Request {
	r := sdk.Request{
		Remember: c.props.Remember.D(), Timeout: c.props.Timeout.D(), Context: h.properties(), Size: int64(len(message)),
		Open: func(context.Context) (*sdk.Content, error) {
			part := sdk.Part{ContentType: contentType, Reader: bytes.NewReader(message)}
			return &sdk.Content{Parts: func(yield func(sdk.Part, error) bool) { yield(part, nil) }, Close: func() error { return nil }}, nil
		},
	}
	r.Context[propRemoteAddress], r.Context[propClient] = remoteAddress(c.conn).String(), printable(c.client)
	// The feed outlasts the connection, because senders reconnect, some for every message.
	r.Feed, r.LargeResponse = r.Context[propRemoteAddress]+" "+r.Context[propClient], true
	if r.Remember > 0 {
		// Senders reuse control IDs, so the key includes the content. It omits the sender's address,
		// which changes when the sender fails over.
		sum := sha256.New()
		fmt.Fprintf(sum, "%q", c.client)
		sum.Write(message)
		r.Fingerprint = []byte{}
		r.Key = fmt.Sprintf("%s#%x", messageName(h), sum.Sum(nil)[:16])
	}
	return r
}

// acknowledge writes the ACK if the sender wants one. It prefers the response of the reply_from port.
func (c *session) acknowledge(h header, r result, text string, response *sdk.Response) error {
	delivered := r == accepted
	response = inMemory(response, int64(c.props.MaxSize))
	reply, r := c.passThrough(h, r, response)
	if reply == nil && delivered && response != nil {
		r, text = resultWithoutReply(response, h.ackLevel(accepted, c.props.ACK) != "")
	}
	level := h.ackLevel(r, c.props.ACK)
	switch {
	case level == "" && delivered:
		return nil
	case level == "":
		err := fmt.Errorf("message %q was not delivered (%s), and its sender asks for no negative ACK; have the sender resend it", printable(h.field(mshControlID)), text)
		c.env.ReportError(err)
		c.lost.Store(new(pastEvent(err.Error())))
		return err
	case reply == nil:
		reply = h.newACK(level+string(r), text, time.Now())
	}
	_ = c.conn.SetWriteDeadline(time.Now().Add(c.props.Timeout.D())) // Write reports a broken connection
	if _, err := c.conn.Write(c.frameReply(h, reply, response == nil)); err != nil {
		return fmt.Errorf("write ACK: %w", err)
	}
	return nil
}

// passThrough returns the response and its result if it acknowledges this message, and otherwise
// nil and r. A message that was not accepted never gets a positive ACK.
func (c *session) passThrough(h header, r result, response *sdk.Response) ([]byte, result) {
	if response == nil || len(response.Body) == 0 {
		return nil, r
	}
	a, err := parseACK(response.Body)
	if err != nil || hasFrameBytes(response.Body) || !sameControlID(a.controlID, h.field(mshControlID)) || a.result() == accepted && r != accepted {
		c.warn("the response of the reply_from port is not an ACK for the message; sending a generated ACK", "control_id", printable(h.field(mshControlID)))
		return nil, r
	}
	return response.Body, a.result()
}
