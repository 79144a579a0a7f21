package mq

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/sdk"
)

// SinkConfig configures a Sink.
type SinkConfig struct {
	To Target
	// Address is the broker and the target, for the history.
	Address string
	// Takes reports whether a context property is sent as a header.
	Takes func(name string) bool
	// Composition is sent regardless of Takes.
	Composition Composition
	// ReplyAddresses are the patterns of the reply-to addresses that replace To. Broker names their
	// broker, for the history.
	ReplyAddresses []string
	Broker         string
	// Destinations is set if To is templated.
	Destinations *Destinations
	// OmitsCredential reports whether an HTTP caller's credential is removed from a property. It may be nil.
	OmitsCredential func(property string) bool
	// Timeout limits each connection attempt.
	Timeout time.Duration
	// Most is the maximum size of a message that the driver splits in memory, or 0 if it does
	// not split messages.
	Most int64
}

// Sink sends to a broker. It does not implement sdk.Prober, because only some brokers can tell
// whether they have received a message.
type Sink struct {
	cfg    SinkConfig
	broker Broker
	out    *publisher
	others *pool
}

var (
	_ sdk.Sink     = (*Sink)(nil)
	_ sdk.Examiner = (*Sink)(nil)
)

// NewSink returns a sink that connects on the first send.
func NewSink(b Broker, cfg SinkConfig) *Sink {
	return &Sink{cfg: cfg, broker: b, out: newPublisher(b, cfg.To, cfg.Timeout), others: &pool{broker: b, timeout: cfg.Timeout}}
}

// Close implements sdk.Sink.
func (s *Sink) Close() error {
	s.out.close()
	s.others.close()
	return closeBroker(s.broker)
}

// Send implements sdk.Sink.
func (s *Sink) Send(ctx context.Context, m *sdk.Message) error {
	r, err := s.routeOf(m)
	if err != nil {
		return err
	}
	out, err := s.withoutBody(m)
	if err != nil {
		return err
	}
	out.Destination = r.destination
	p, release := s.publisherFor(r.to)
	defer release()
	to, err := p.sender(ctx)
	if err != nil {
		return err
	}
	if err := s.addBody(out, m.Body(), to); err != nil {
		return err
	}
	if err = p.publish(ctx, out); err == nil {
		m.ReportAnswer(r.address, out.Answer)
	}
	return err
}

// Report records the address and the broker's answer for a message that has arrived.
func (s *Sink) Report(m *sdk.Message, answer string) {
	r, err := s.routeOf(m)
	if err != nil { // the port has changed since the send
		r.address = s.cfg.Address
	}
	m.ReportAnswer(r.address, answer)
}

// withoutBody builds the outgoing message's properties and headers.
func (s *Sink) withoutBody(m *sdk.Message) (*Message, error) {
	if n := len(m.Parts); n != 1 {
		return nil, sdk.Permanent(fmt.Errorf("message has %d parts, but a queue message can hold only one; route it to another adapter", n))
	}
	d := newDraft(m)
	d.reviseInherited()
	if s.cfg.OmitsCredential != nil {
		d.dropCredentials(s.cfg.OmitsCredential)
	}
	if len(s.cfg.ReplyAddresses) > 0 {
		d.answerRequest()
	}
	isSplit := m.Context[itemcontext.Part] != "" || s.cfg.Most > 0
	if isSplit {
		d.dropClass(s.cfg.Composition)
	}
	if err := d.compose(s.cfg.Composition); err != nil {
		return nil, sdk.Permanent(err)
	}
	encoder := encode
	if e, ok := s.broker.(Encoder); ok {
		encoder = e.Encode
	}
	out, err := encoder(d.message, s.includes)
	if err != nil {
		return nil, sdk.Permanent(err)
	}
	// The SDK reads reports only from the original.
	out.origin = m
	out.composition = s.cfg.Composition
	for _, dropped := range d.message.Dropped() {
		reportDropped(m, dropped.Name, dropped.Reason)
	}
	return out, nil
}

func (s *Sink) includes(property string) bool {
	return s.cfg.Takes(property) || s.cfg.Composition.sets(property)
}

// addBody reads the content, unless it is too large.
func (s *Sink) addBody(out *Message, body *sdk.MessagePart, to Sender) (err error) {
	if s.cfg.Most > 0 && body.Size > s.cfg.Most {
		return sdk.Permanent(fmt.Errorf("content is %d bytes; the limit for split is %d bytes", body.Size, s.cfg.Most))
	}
	if c, ok := to.(SizeChecker); ok {
		if err := c.CheckSize(out, body.Size); err != nil {
			return err
		}
	} else if limit := to.Largest(); limit > 0 && body.Size+int64(out.HeaderBytes()) > limit {
		return TooLarge(body.Size, out.HeaderBytes(), limit)
	}
	if out.Body, err = read(body); err != nil {
		return sdk.Busy(err) // nothing was sent
	}
	return nil
}

// TooLarge returns the error for a message that exceeds the broker's size limit.
func TooLarge(size int64, headers int, limit int64) error {
	return sdk.TooLarge(fmt.Errorf("%d bytes of content plus %d bytes of headers exceed the broker's limit of %d bytes; raise the limit, or add a claim_check to the port", size, headers, limit), limit)
}

var rabbitLimit = regexp.MustCompile(`message size (\d+) is larger than (?:configured )?max size (\d+)`)

// RabbitLimit parses RabbitMQ's error for an oversized message and returns the size and the
// limit. It returns zeros for any other error.
func RabbitLimit(text string) (size, limit int64) {
	if found := rabbitLimit.FindStringSubmatch(text); found != nil {
		size, _ = strconv.ParseInt(found[1], 10, 64)
		limit, _ = strconv.ParseInt(found[2], 10, 64)
	}
	return size, limit
}

// read returns the content. The caller must not modify it.
func read(part *sdk.MessagePart) ([]byte, error) {
	if content, inMemory := part.Bytes(); inMemory {
		return content, nil
	}
	r, err := part.Open()
	if err != nil {
		return nil, fmt.Errorf("open content: %w", err)
	}
	defer r.Close()
	body := make([]byte, part.Size)
	if _, err := io.ReadFull(r, body); err != nil {
		return nil, fmt.Errorf("read content of %d bytes: %w", part.Size, err)
	}
	return body, nil
}

// Connect connects to the broker if necessary.
func (s *Sink) Connect(ctx context.Context) error {
	_, err := s.out.sender(ctx)
	return err
}

// Examine implements sdk.Examiner.
func (s *Sink) Examine(ctx context.Context, x *sdk.Examination) error {
	if s.choosesTopics() {
		if err := s.CheckConnection(ctx); err != nil {
			return err
		}
		x.Step("connect", "topics that match a pattern with * are checked at their first message")
	}
	for _, to := range s.KnownTargets() {
		if err := s.examine(ctx, x, to); err != nil {
			return err
		}
	}
	return nil
}

func (s *Sink) examine(ctx context.Context, x *sdk.Examination, to Target) error {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Timeout)
	defer cancel()
	if c, ok := s.broker.(Checker); ok {
		return c.ExamineSink(ctx, x)
	}
	found, err := s.broker.Look(ctx, to)
	if d, ok := s.broker.(DryRunner); ok && err == nil {
		err = d.DryRunSend(ctx, to)
	}
	if err == nil {
		x.Step("target", found)
	}
	return err
}

// publisher manages the connection to a target. It connects on first use and after the
// connection is lost.
type publisher struct {
	broker  Broker
	to      Target
	timeout time.Duration
	// dialing is a semaphore held during a dial.
	dialing chan struct{}

	mu     sync.Mutex
	conn   Sender
	closed bool
}

func newPublisher(b Broker, to Target, timeout time.Duration) *publisher {
	return &publisher{broker: b, to: to, timeout: timeout, dialing: make(chan struct{}, 1)}
}

func (o *publisher) publish(ctx context.Context, m *Message) error {
	to, err := o.sender(ctx)
	if err != nil {
		return err
	}
	return to.Publish(ctx, m)
}

// sender returns the connection. Its errors are sdk.Disconnected, except for [Target.Refused].
func (o *publisher) sender(ctx context.Context) (Sender, error) {
	if now, _ := o.current(); now != nil {
		return now, nil
	}
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	select {
	case o.dialing <- struct{}{}:
		defer func() { <-o.dialing }()
	case <-ctx.Done():
		return nil, sdk.ConnectFailed(fmt.Errorf("connect to broker: %w", ctx.Err()))
	}
	now, closed := o.current()
	switch {
	case closed:
		return nil, sdk.Disconnected(errors.New("endpoint is closed"))
	case now != nil:
		return now, nil
	}
	o.replace(nil)
	now, err := o.broker.Send(ctx, o.to)
	if sdk.IsDisconnected(err) || o.to.IsPerMessage() && sdk.IsPermanent(err) { // keep the driver's mark, such as sdk.Unreached
		return nil, err
	}
	if err != nil {
		return nil, sdk.ConnectFailed(err)
	}
	o.replace(now)
	return now, nil
}

// current returns the connection if it can be used.
func (o *publisher) current() (now Sender, closed bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.conn != nil {
		select {
		case <-o.conn.Lost():
		default:
			return o.conn, o.closed
		}
	}
	return nil, o.closed
}

// replace swaps in a new connection and closes the previous one.
func (o *publisher) replace(next Sender) {
	o.mu.Lock()
	was := o.conn
	o.conn = next
	o.mu.Unlock()
	if was != nil {
		was.Close()
	}
}

func (o *publisher) close() {
	o.mu.Lock()
	o.closed = true
	o.mu.Unlock()
	o.dialing <- struct{}{} // waits at most one timeout for a dial in progress
	defer func() { <-o.dialing }()
	o.replace(nil)
}
