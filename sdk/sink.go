package sdk

import (
	"cmp"
	"context"
	"io"

	"github.com/fairlead-io/fairlead/internal/contract/answers"
)

// Sink sends messages to the destination of one endpoint.
type Sink interface {
	// Send delivers the message and returns nil only when the destination has confirmed the
	// complete message. The arrival must be atomic: a partial message must never be visible
	// under a final name. If possible, Send should be idempotent: sending the same delivery ID
	// again has no further effect.
	//
	// Send is called from up to max_in_flight goroutines. The timeout is one hour. It ends in one
	// of four ways:
	//   - nil: the message is delivered.
	//   - [Disconnected]: it was not sent. The port is down, and its messages use no attempt.
	//   - [Permanent]: it is refused for good, and is not retried.
	//   - A plain error: it failed, and may have arrived. This uses an attempt, and the runtime
	//     probes before it resends.
	//
	// A port with a property named timeout must fail a stalled send itself. Any other port raises
	// an alert after three minutes without reading content or calling [Progressed].
	Send(ctx context.Context, m *Message) error

	// Close releases the sink's resources. It is called once, after all other methods.
	Close() error
}

// Prober is a Sink that can check whether a message has arrived. The adapter must declare it
// with [Probes].
type Prober interface {
	Sink
	// Probe is called before resending a message that may have arrived, after a failure or a
	// change of owner. Return Arrived only with proof, because a wrong Arrived loses the
	// message. Return Absent only if the message cannot have arrived and been removed since. A
	// missing file is not proof, because a consumer may have taken it; the leftovers of an
	// unfinished attempt are. The timeout is one minute.
	//
	// Compare content by its size and checksum, which describe the attempt in doubt. If a step has
	// produced different content since that attempt, the parts cannot be opened.
	Probe(ctx context.Context, m *Message) (Arrival, error)
}

// StreamingSink is a Sink that can start sending a message while its content is still being read
// from the source, so that a large message takes only as long as the slower side. The body's
// reader returns content as it arrives, or an error if the source fails. After such an error,
// the sink must not make the message visible under a final name or leave anything behind.
type StreamingSink interface {
	Sink
	// Follows reports whether this endpoint, as configured, supports streaming. It is called
	// once, after opening. If it returns true, Send must read the body to io.EOF before it lets
	// the message arrive. The body's SHA256 is set only after io.EOF.
	Follows() bool
}

// StagingSink is a Sink that can send a message in two steps: store it where no consumer sees it,
// then publish it atomically. The runtime commits the receipt between the steps, so that after a
// crash its successor learns the outcome even if a consumer has already taken the message:
//
//	Stage, commit the receipt, Publish, commit the delivery, Release
//
// Consecutive calls may run on different nodes, so all state must be in the receipt or at the
// destination. Send is still used, for example for at-least-once locations; implement it with
// the same code. All methods share the max_in_flight limit with Send. Publish, Abort and Release
// are also called during a drain.
type StagingSink interface {
	Sink
	// Stages reports whether this endpoint, as configured, can stage. It is called once, after
	// opening. If it returns false, the other methods of this interface are never called.
	Stages() bool

	// Stage stores the complete message durably and invisibly, and returns a receipt that
	// identifies it to any process of the adapter. The receipt is valid UTF-8 of 1 to
	// [MaxReceiptBytes] bytes, and holds no secrets, because the ledger stores it.
	//
	// The message must not arrive before Publish, so an error never leaves it in doubt. If
	// m.Attempted is set, Stage removes anything staged by earlier attempts, because the runtime
	// has discarded their receipts. Content is streamed only to a [StreamingSink]. The timeout
	// is one hour.
	Stage(ctx context.Context, m *Message) (receipt string, err error)

	// Publish makes a staged message visible, atomically and durably. The parts of m have sizes
	// and checksums, but no content. Publish must be idempotent: no matter how often it is
	// called with a receipt, the message arrives only once.
	//
	// repeated means that an earlier Publish of this receipt may have taken effect. If repeated
	// is set and the staged message is missing, return Arrived only with evidence that it was
	// published rather than deleted, because a wrong Arrived loses the message; otherwise return
	// Unknown. If it is missing and repeated is not set, return a [Permanent] error.
	//
	// After an error the runtime calls Publish again, or Abort. A plain error means that this
	// call may have published the message; a marked error means that it did not. The timeout is
	// one hour.
	Publish(ctx context.Context, m *Message, receipt string, repeated bool) (Publication, error)

	// Abort removes a staged message and everything that belongs to its receipt. It returns
	// Absent if this call removed the message, so that it can never be published; Arrived if the
	// message was already published; and Unknown otherwise. After an Abort, even an interrupted
	// one, Publish must not mistake the missing message for a published one. The timeout is one
	// minute.
	Abort(ctx context.Context, receipt string) (Arrival, error)

	// Release removes the evidence that a message was published, after the runtime has committed
	// the delivery. It may be called more than once. The timeout is one minute.
	Release(ctx context.Context, receipt string) error
}

// MaxReceiptBytes is the maximum length of a receipt; see [StagingSink].
const MaxReceiptBytes = 2048

// Publication is the result of [StagingSink].Publish.
type Publication struct {
	// Arrival is Arrived or Unknown. After Unknown, the port's in_doubt setting decides what happens.
	Arrival Arrival
	// Inferred means that the sink neither published the message in this call nor found it at the
	// destination, but concludes from its evidence that a consumer has taken it.
	Inferred bool
}

// Arrival is the answer of a Prober or a StagingSink.
type Arrival int

const (
	// Arrived means that the complete message is at the destination.
	Arrived Arrival = iota + 1
	// Absent means that the message is not there, or that sending it again cannot duplicate it.
	Absent
	// Unknown means that the sink cannot tell. The port's in_doubt setting decides what happens.
	Unknown
	// Repeatable means that the message may have arrived, but that the destination ignores a repeat.
	// It is sent again, and counts as in doubt if it goes to another port instead.
	Repeatable
)

// Message is a message to send. Its fields are read-only, and it is valid until the call returns.
type Message struct {
	// ID is a UUIDv7, the same at every attempt, on every node and at every port. To recognize a
	// repeat, use [Message.DeliveryID].
	ID string
	// Context holds the message's properties, such as "ftp.name".
	Context map[string]string
	// Parts is never empty; the body is first.
	Parts []MessagePart
	// Redelivered is set when an earlier attempt may have arrived.
	Redelivered bool
	// Attempted is set when this process or another made an earlier attempt. That attempt may
	// have left files at the destination even if the message did not arrive.
	Attempted bool

	deliveryID    string
	refusals      int
	marker        string
	inSequence    bool
	stored        func()
	replaced      string
	superseded    bool
	written       string
	address       string
	answer        string
	dropped       []Dropped
	wantsResponse bool
	senderWaits   bool
	lookup        bool
	responseDir   string
	responseMax   int64
	response      *Response
}

// DeliveryID identifies this message at this port. Use it for temporary names, deduplication and
// probes, because several ports may send one message to the same server. It is a UUIDv7 with the
// time of ID, and survives retries, failovers and port renames. It equals ID if the message was
// routed only to this port.
func (m *Message) DeliveryID() string { return cmp.Or(m.deliveryID, m.ID) }

// Refusals returns, during Send, how many attempts have ended with [Refused]. The count is durable, and
// stops once an attempt may have arrived. An identity that is derived from it and the delivery ID is
// therefore new only if that cannot cause a duplicate.
//
// Deprecated: For Fairlead's own use.
func (m *Message) Refusals() int { return m.refusals }

// WithDeliveryID returns a copy of the message with another delivery ID, for tests of a sink.
//
// Deprecated: For Fairlead's own use.
func (m *Message) WithDeliveryID(id string) *Message {
	other := *m
	other.deliveryID = id
	return &other
}

// ReportReplaced tells the runtime that this message overwrote another message that no consumer had
// taken, or was itself dropped in favor of a newer one. name is the contested name at the
// destination. Call it before Send or Publish returns successfully; the runtime records an event.
func (m *Message) ReportReplaced(name string) { m.replaced = name }

// Replaced returns the name given to [Message.ReportReplaced], or "".
func (m *Message) Replaced() string { return m.replaced }

// ReportSuperseded is like [Message.ReportReplaced], and says that this message is the one that was
// dropped. Its outcome at the port is then "replaced" instead of "delivered".
func (m *Message) ReportSuperseded(name string) {
	m.replaced = name
	m.superseded = true
}

// Superseded reports whether [Message.ReportSuperseded] was called.
func (m *Message) Superseded() bool { return m.superseded }

// ReportWritten tells the runtime the name that this message finally has at the destination, such as
// a file's path, for the history. Call it before Send or Publish returns successfully, or before
// Probe returns Arrived.
func (m *Message) ReportWritten(name string) { m.written = name }

// Written returns the name given to [Message.ReportWritten], or "".
func (m *Message) Written() string { return m.written }

// ReportAnswer tells the runtime where this message went, such as a URL or a queue, and what the
// destination answered, such as a status or a queue ID. The history shows both as proof of delivery,
// up to 512 bytes each. Leave out credentials, and pass "" if the destination gave no answer. Call it
// before Send or Publish returns successfully, or before Probe returns Arrived.
func (m *Message) ReportAnswer(address, answer string) { m.address, m.answer = address, answer }

// Answer returns the values given to [Message.ReportAnswer].
func (m *Message) Answer() (address, answer string) { return m.address, m.answer }

// wireAnswer returns the reported address and answer for the protocol.
func (m *Message) wireAnswer() (address, answer string) {
	return answers.Limit(sanitize(m.address)), answers.Limit(sanitize(m.answer))
}

// Body returns the message's first part.
func (m *Message) Body() *MessagePart { return &m.Parts[0] }

// MessagePart is one part of a message.
type MessagePart struct {
	Name        string
	ContentType string
	// Size in bytes.
	Size int64
	// SHA256 is the checksum of the content. For streamed content, see [StreamingSink].
	SHA256 []byte

	inline []byte
	path   string
	format *Format
	call   *watchedCall // nil: no one watches the progress
	growth *growth      // nil: the content is complete
	staged bool         // the content is at the destination only; see StagingSink.Publish
}

// Growing reports whether the content was still being read from its source when Send was called;
// see [StreamingSink].
func (p *MessagePart) Growing() bool { return p.growth != nil }

// Open returns a reader of the whole content. If the content is complete, Open may be called
// repeatedly and concurrently.
func (p *MessagePart) Open() (io.ReadCloser, error) { return p.open() }
