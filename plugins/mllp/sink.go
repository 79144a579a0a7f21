package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/hl7"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// sink sends over one connection, because many receivers accept no more.
type sink struct {
	props  sendProperties
	env    sdk.Env
	dialer *netconf.Dialer
	// turn is a semaphore that guards conn, which is nil while there is no connection.
	turn chan struct{}
	conn *client
	// acknowledged means that the last message got an ACK. turn guards it too.
	acknowledged bool

	receiver *receiverState
}

var _ sdk.Examiner = (*sink)(nil)

func openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	dialer, err := netconf.Open(ctx, p.Client, p.Timeout.D())
	if err != nil {
		return nil, err
	}
	warn := func(text string) { env.WarnAbout("receiver", text) }
	return &sink{props: p, env: env, dialer: dialer, turn: make(chan struct{}, 1), receiver: &receiverState{log: env.Log, warn: warn}}, nil
}

// Close implements sdk.Sink.
func (s *sink) Close() error {
	s.disconnect()
	return nil
}

// acquire waits for exclusive use of the connection.
func (s *sink) acquire(ctx context.Context) error {
	select {
	case s.turn <- struct{}{}:
	case <-ctx.Done():
		return sdk.Disconnected(fmt.Errorf("wait for the connection: %w", ctx.Err()))
	}
	if s.conn != nil {
		s.conn.unpark()
	}
	return nil
}

func (s *sink) release() {
	if s.conn != nil {
		s.conn.park()
	}
	<-s.turn
}

// connect replaces the connection.
func (s *sink) connect(ctx context.Context) (err error) {
	s.disconnect()
	if s.conn, err = dial(ctx, s.props, s.dialer); err != nil {
		return err
	}
	s.conn.receiver, s.conn.opened = s.receiver, time.Now()
	if s.acknowledged && s.props.OnClose != onAccept {
		return nil // without session tickets, the wait would delay every connection
	}
	if err = s.conn.awaitClientAuth(); err != nil {
		s.disconnect()
	}
	return err
}

func (s *sink) disconnect() {
	if s.conn != nil {
		s.conn.close()
		s.conn = nil
	}
}

// Examine implements sdk.Examiner.
func (s *sink) Examine(ctx context.Context, x *sdk.Examination) error {
	if err := s.connect(ctx); err != nil {
		return err
	}
	// With TLS 1.3, a client certificate is refused only after the handshake.
	if err := s.conn.staysOpen(); netconf.IsRefusedHandshake(err) {
		return s.conn.explain(err)
	} else if err != nil {
		x.Warn("%v", err)
	}
	x.Step("connect", s.props.Address)
	if s.props.TLS == none {
		x.Warn("messages are not encrypted, because tls is none")
	}
	return nil
}

// Send implements sdk.Sink. It writes the message once; only the runtime resends.
func (s *sink) Send(ctx context.Context, m *sdk.Message) error {
	if err := s.acquire(ctx); err != nil {
		return err
	}
	defer s.release()
	h, message, err := s.load(m)
	if err != nil {
		return err
	}
	if err := s.receiver.admit(h.ackLevel(accepted, s.props.ACK) == ""); err != nil {
		return err
	}
	// With a reused control ID, a late ACK of the earlier message would match this one.
	if s.conn == nil || !s.conn.isReusable() || s.conn.findRecent(h.field(mshControlID)) != nil {
		if err := s.connect(ctx); err != nil {
			return err
		}
	}
	a, err := s.conn.exchange(ctx, h, message)
	if s.acknowledged = a != nil; s.acknowledged {
		s.conn.remember(a)
	}
	if a == nil || !s.props.KeepOpen || s.conn.spent {
		s.disconnect() // a late ACK must not be taken for that of the next attempt
	}
	switch {
	case err != nil:
		return fmt.Errorf("send to %s: %w", s.props.Address, err)
	case a == nil:
		s.env.Note("some messages ask for no ACK in MSH-15 and MSH-16, so their delivery is not confirmed; remove on_close if the receiver acknowledges them anyway")
		m.ReportAnswer("mllp://"+s.props.Address, "")
		m.Respond(sdk.Response{Lost: "the message asks for no ACK in MSH-15 and MSH-16", Summary: map[string]string{propACKCode: ""}})
		return nil
	}
	return s.react(m, a)
}

// react converts an ACK to the result of the send.
func (s *sink) react(m *sdk.Message, a *ack) error {
	properties := a.header.properties()
	properties[propACKCode] = a.code
	m.Respond(sdk.Response{ContentType: contentType, Body: a.raw, Context: properties, Summary: a.summary()})
	m.ReportAnswer("mllp://"+s.props.Address, a.describe())
	if a.result() == accepted {
		return nil
	}
	if a.result() == rejected && m.SenderWaits() { // the sender will resend, and that must reach the receiver
		return sdk.Busy(fmt.Errorf("%s answered %s %q", s.props.Address, a.code, a.reason()))
	}
	property, reaction := "on_error", s.props.OnError
	if a.result() == rejected {
		property, reaction = "on_reject", s.props.OnReject
	}
	err := fmt.Errorf("%s answered %s %q (%s is %s)", s.props.Address, a.code, a.reason(), property, reaction)
	switch reaction {
	case onAccept:
		s.env.Log.Warn("message counts as delivered despite a negative ACK", "message", m.ID, "code", a.code)
		return nil
	case onRetry:
		return sdk.Busy(err)
	}
	return sdk.Permanent(err)
}

// load reads and checks the content.
func (s *sink) load(m *sdk.Message) (header, []byte, error) {
	if len(m.Parts) != 1 {
		return nil, nil, sdk.Permanent(fmt.Errorf("message has %d parts, but MLLP can carry only one; route it to another adapter", len(m.Parts)))
	}
	if size := m.Body().Size; size > s.props.MaxSize {
		return nil, nil, sdk.Permanent(fmt.Errorf("message has %d bytes; raise max_size, which is %d", size, s.props.MaxSize))
	}
	r, err := m.Body().Open()
	if err != nil {
		return nil, nil, sdk.Busy(fmt.Errorf("open content: %w", err))
	}
	defer r.Close()
	content := make([]byte, m.Body().Size)
	if _, err := io.ReadFull(r, content); err != nil {
		return nil, nil, sdk.Busy(fmt.Errorf("read content: %w", err))
	}
	content = hl7.Normalize(content)
	h, err := checkMessage(content)
	return h, content, sdk.Permanent(err)
}
