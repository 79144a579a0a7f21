package sdk

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/answers"
	"github.com/fairlead-io/fairlead/sdk/internal/inproc"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Intake connects a listener to the runtime. A listener is a [PushedSource] whose senders wait for
// an answer, and which has no copy of an item once it has answered. Declare it with [Listens], use
// Run as the source's Run method, and call Begin and Submit for each request. The zero value is
// ready to use, and safe for concurrent use.
type Intake struct {
	run atomic.Pointer[generation] // nil outside Run

	mu        sync.Mutex
	startedCh chan struct{} // closed by the first Run
	starting  sync.Once
}

// Listens declares that a pushed source is a listener; see [Intake] and [Listen]. Name the property
// with its address "listen". Validation lets locations share an address if they have different values
// of a property "path", and if all or none of them set "tls". An adapter with that property must
// itself serve them from one socket, because [Listen] does not share addresses between locations.
// To use other names, tag the properties with their role (address, path or tls), as in
// jsonschema_extras:"x-fairlead-listener=address".
func Listens() Option { return func(o *options) { o.listens = true } }

// Run accepts requests until ctx is done. It is called again after a pause.
func (i *Intake) Run(ctx context.Context, deliver Deliver) error {
	g := newLoneGeneration()
	if r, ok := ctx.Value(runKey{}).(*pushRun); ok { // a test may call Run without a session
		g = r.l.generation
	}
	i.run.Store(g)
	defer i.run.CompareAndSwap(g, nil)
	g.run(deliver)
	i.starting.Do(func() { close(i.started()) })
	<-ctx.Done()
	return nil
}

// Started returns a channel that is closed when the location first accepts requests. A port opens
// slightly earlier, so wait for it briefly rather than refuse the first senders. It stays open if
// the location starts paused.
func (i *Intake) Started() <-chan struct{} { return i.started() }

func (i *Intake) started() chan struct{} {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.startedCh == nil {
		i.startedCh = make(chan struct{})
	}
	return i.startedCh
}

// Accepting reports whether the location is running. While it is paused or draining, Submit
// returns [Unavailable] immediately.
func (i *Intake) Accepting() bool { return i.run.Load() != nil }

// Request is a message whose sender waits for an answer.
type Request struct {
	// Key identifies the request across repeats, and must include the sender's identity. For
	// Remember, a repeat gets the first answer and is not delivered again, even after a failover.
	// Without a key, every request is a new message.
	Key string
	// Content is the complete message. It provides Size, Open and the default Fingerprint. The caller
	// closes it after Submit has returned.
	Content *Buffer
	// Remember defaults to 24 hours, or to about a minute with neither Content nor Fingerprint.
	Remember time.Duration
	// Fingerprint identifies the content. A request with a known key and another fingerprint gets
	// [Conflict]. Set it if repeats differ in their bytes, such as by a timestamp, or to an empty
	// slice if Key includes a hash of the content. With neither Content nor Fingerprint, the runtime
	// compares what Open returns.
	Fingerprint []byte
	// Ambiguous means that a request with a known key may be a new, identical message. It still
	// counts as a repeat, and the runtime records a delivery-inferred notice for the earlier message.
	Ambiguous bool
	// Timeout is how long the sender waits for its answer, from the call to Submit. It includes
	// the time to read and store the content. Default: one minute.
	Timeout time.Duration
	// Sender, if not nil, is canceled when the sender disconnects. A request that is waiting for a
	// slot or a port then gets [Unavailable]. Submit still waits for one that is being sent. If
	// every request has a Sender, those that wait for a port do not count against max_in_flight.
	Sender context.Context
	// Feed names the sender, if it relies on order. A feed's requests are delivered in the order in
	// which they were accepted, even if the location stores them first.
	Feed string
	// Record is as in [Item], for a stored request without a Feed. Include the sender in it, unless
	// one sender's request can replace another's.
	Record string
	// LargeResponse allows a response above [MaxResponseBytes]. The listener must then use
	// [Response.Reader] and call [Answer.Close].
	LargeResponse bool
	// Context, Size, Dropped and Open are as in [Item] and [Delivery]. Open is called at most once,
	// and only before Submit returns.
	Context map[string]string
	Size    int64
	Dropped []Dropped
	Open    func(ctx context.Context) (*Content, error)
}

// Outcome is the kind of an [Answer].
type Outcome int

const (
	// Accepted means that every port has the message, or that it is stored on several nodes. No other
	// outcome may be answered with success.
	Accepted Outcome = iota + 1
	// Rejected means that the message cannot be delivered as it is. No port has it, unless
	// [Answer].Partial is set.
	Rejected
	// Unavailable means that this request had no effect, because the location is paused or full, it
	// cannot store the request, or a port is down or busy. The sender should repeat it later. See
	// also [Answer].Partial.
	Unavailable
	// Conflict means that the key was used for other content. This request had no effect.
	Conflict
	// InProgress means that an earlier request with the key has not been answered yet.
	InProgress
	// Undecided means that some ports may have the message, and that others may still get it.
	// Repeating the request is safe only if it has a key.
	Undecided
)

var outcomeNames = map[Outcome]string{
	Accepted: "accepted", Rejected: "rejected", Unavailable: "unavailable",
	Conflict: "conflict", InProgress: "in-progress", Undecided: "undecided",
}

// String returns the outcome's name, such as "accepted".
func (o Outcome) String() string {
	if name, ok := outcomeNames[o]; ok {
		return name
	}
	return strconv.Itoa(int(o))
}

// Answer is the runtime's answer to a [Request].
type Answer struct {
	Outcome Outcome
	// MessageID is the ID of the message, if it is known.
	MessageID string
	// Reason explains any outcome but Accepted. It is written for operators and may name internal
	// systems.
	Reason string
	// Response is the response of the location's reply_from port, or nil. It can come with Accepted,
	// Rejected and Unavailable.
	Response *Response
	// Partial, with Rejected or Unavailable, means that some port may have the message or a part of
	// it. A repeat with the same key does not duplicate that.
	Partial bool
}

// Close releases the body of a large response.
func (a Answer) Close() { a.Response.close() }

// ReportAcknowledged records that a listener has sent a receipt, such as an AS2 MDN, for the message
// in [Answer].MessageID. The message's page and the export of deliveries show the latest one, up to
// 512 bytes. Call it only after the receipt was sent. It does nothing if messageID is empty.
func (e Env) ReportAcknowledged(messageID, receipt string) {
	if e.emit != nil && messageID != "" {
		m := &adapterpb.Acknowledged{Location: e.Endpoint, MessageId: sanitize(messageID), Receipt: answers.Limit(sanitize(receipt))}
		e.emit(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Acknowledged{Acknowledged: m}})
	}
}

// ReportRefused adds a message that a listener has refused without submitting it to the history. key
// names the sender and its ID for the message. Call it only for known senders, because the node limits
// the rate of these entries. The runtime itself records the requests that it rejects, and conflicts.
func (e Env) ReportRefused(key, reason string) {
	if e.emit != nil {
		m := &adapterpb.Refused{Location: e.Endpoint, Key: answers.Limit(sanitize(key)), Reason: answers.Limit(sanitize(reason))}
		e.emit(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Refused{Refused: m}})
	}
}

const (
	defaultRemember       = 24 * time.Hour
	defaultRequestTimeout = time.Minute
	// answerGrace is how long the runtime's answer may take after a request's timeout.
	answerGrace = 2 * time.Second
	// maxSlotWait is how long a request waits while max_in_flight requests are in flight.
	maxSlotWait = 5 * time.Second
)

// request is the state of one Submit.
type request struct {
	wire     *adapterpb.Request
	deadline time.Time
	sender   context.Context // may be nil
	// taken means that the runtime may have the content.
	taken  bool
	answer *adapterpb.Settle
	// response is the destination's response that came with the answer. It and answered are set
	// under pushed.mu.
	response *Response
	answered bool
}

// errInFlight is the error for a key that is offered while it is being delivered.
var errInFlight = errors.New("is already being delivered")

// Submit passes a request to the runtime and waits for the answer. If ctx ends first, the message
// may still be delivered.
func (i *Intake) Submit(ctx context.Context, r Request) Answer {
	g := i.run.Load()
	if g == nil {
		return Answer{Outcome: Unavailable, Reason: "the receive location is not accepting requests"}
	}
	if err := r.applyDefaults(); err != nil {
		return Answer{Outcome: Unavailable, Reason: "cannot read the request's content: " + err.Error()}
	}
	state := &request{wire: &adapterpb.Request{Serial: rand.Uint64() | 1}, deadline: time.Now().Add(r.Timeout), sender: r.Sender}
	state.wire.LargeResponse = r.LargeResponse
	state.wire.Feed = escapeInvalid(r.Feed)
	var key string
	if r.Key == "" {
		key = "request:" + uuid.NewString()
	} else {
		key = "key:" + r.Key
		state.wire.Ambiguous = r.Ambiguous
		state.wire.KeyOnly = r.Fingerprint == nil
		sum := sha256.Sum256(r.Fingerprint)
		state.wire.Fingerprint = binary.BigEndian.Uint64(sum[:])
		state.wire.RememberMs = max(r.Remember.Milliseconds(), 1)
	}
	ctx, cancel := context.WithDeadline(ctx, state.deadline.Add(answerGrace))
	defer cancel()
	err := g.submit(ctx, Delivery{
		Item: Item{Key: key, Record: r.Record, Context: r.Context, Size: r.Size, Dropped: r.Dropped}, Open: r.Open,
		Settle: func(context.Context, Verdict) error { return nil }, request: state,
	})
	a := state.result(err)
	inproc.Answering(g.session, &a)
	if a.Response == nil {
		state.response.close()
	}
	return a
}

func (r *Request) applyDefaults() error {
	if r.Timeout <= 0 {
		r.Timeout = defaultRequestTimeout
	}
	if r.Remember == 0 && (r.Content != nil || r.Fingerprint != nil) {
		r.Remember = defaultRemember
	}
	if r.Content == nil {
		return nil
	}
	body := r.Content.Reader()
	r.Size = body.Size()
	if r.Open == nil {
		r.Open = func(context.Context) (*Content, error) { return Body(io.NopCloser(body)), nil }
	}
	if r.Key == "" || r.Fingerprint != nil {
		return nil
	}
	hash := sha256.New()
	_, err := io.Copy(hash, r.Content.Reader())
	r.Fingerprint = hash.Sum(nil)
	return err
}

// result returns the answer for the sender. err is the error from the Deliver function.
func (r *request) result(err error) Answer {
	switch {
	case errors.Is(err, errInFlight):
		return Answer{Outcome: InProgress, Reason: "a request with this key is still being processed"}
	case r.answer == nil && r.taken:
		// The runtime may still deliver the content, so the sender must not assume that it failed.
		return Answer{Outcome: Undecided, Reason: "the message was not delivered to every port in time"}
	case r.answer == nil:
		return Answer{Outcome: Unavailable, Reason: "the receive location is busy or not accepting requests"}
	case r.answer.GetAnswer().GetFingerprint() != r.wire.GetFingerprint():
		return Answer{Outcome: Conflict, Reason: "the key was already used for a different request"}
	}
	a := Answer{Outcome: Undecided, MessageID: r.answer.GetAnswer().GetMessageId(), Reason: r.answer.GetReason(), Response: r.response, Partial: r.answer.GetAnswer().GetPartial()}
	switch r.answer.GetVerdict() {
	case adapterpb.Verdict_VERDICT_DELIVERED:
		a.Outcome = Accepted
	case adapterpb.Verdict_VERDICT_REJECTED:
		a.Outcome = Rejected
	case adapterpb.Verdict_VERDICT_RETRY:
		a.Outcome = Unavailable
	}
	return a
}

// answer passes the runtime's answer to a request, if its sender is still waiting.
func (l *pushed) answer(m *adapterpb.Settle) {
	r := m.GetAnswer().GetResponse()
	if r.GetSpooled() == nil {
		l.passAnswer(m, sdkResponse(r))
		return
	}
	l.s.op(func() { // the main loop must not wait for the disk
		l.passAnswer(m, sdkResponse(r))
		l.emit(settled(l.name, m.GetKey(), nil))
	})
}

func (l *pushed) passAnswer(m *adapterpb.Settle, response *Response) {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.held[m.GetKey()]
	if d == nil || d.item.request == nil {
		response.close() // no sender is waiting
		return
	}
	if d.item.request.answered || !d.matchesSerial(m.GetAnswer().GetSerial()) {
		// The answer is a duplicate, or belongs to an earlier request with the same key.
		response.close()
		return
	}
	d.item.request.response = response
	d.item.request.answered = true
	d.answerCh <- m
}

func (l *pushed) reportSenderLeft(key string, r *request) {
	left := &adapterpb.SenderLeft{Location: l.name, Key: key, Serial: r.wire.GetSerial()}
	l.emit(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_SenderLeft{SenderLeft: left}})
}

// matchesSerial reports whether a message from the runtime is meant for this delivery. Repeats of a
// request share a key, so each has a random serial number that the runtime echoes.
func (d *delivery) matchesSerial(serial uint64) bool {
	if serial == 0 {
		return true // without a serial, the key alone identifies the delivery
	}
	return d.item.request != nil && d.item.request.wire.GetSerial() == serial
}
