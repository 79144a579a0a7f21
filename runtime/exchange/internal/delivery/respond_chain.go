package delivery

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A request's reply may come from a chain of calls. The request's fate then records only that the
// answer is stored, or will be. Each call that can lead to the reply_from port
// names the sender. The call at which the chain ends, or fails, stores the answer as the request's reply,
// where the waiting sender and its repeats find it.

const (
	// senderProperty has the encoded sender. It belongs to a call's item, and is not passed to its message.
	senderProperty = "fairlead.sender"
	// inheritedProperty likewise has the names of the properties that are not the response's own, one per line.
	inheritedProperty = "fairlead.inherited"
	// chainedSummary marks the Reply in the fate of a request whose answer comes from a chain. Its value is
	// the outcome, which is all that a node without the stored answer can tell a repeat.
	chainedSummary = "fairlead.chained"
	chainDetached  = "true" // the outcome is still open
	chainAccepted  = "accepted"
	chainRejected  = "rejected"

	// Properties of a stored lastAnswer.
	answerPrefix     = "fairlead.answer."
	answerVerdict    = answerPrefix + "verdict"
	answerReason     = answerPrefix + "reason"
	answerNoResponse = answerPrefix + "no_response"
)

// sender identifies the request that a chain must answer.
type sender struct {
	Key      string    `json:"key"`
	Message  string    `json:"message"`
	Deadline time.Time `json:"deadline,omitzero"`
	// Last means that this call is that of the reply_from port.
	Last bool `json:"last,omitempty"`
}

// senderOf returns nil for a call that nobody waits for.
func senderOf(item *adapterpb.Item) *sender {
	s := &sender{}
	if json.Unmarshal([]byte(item.GetContext()[senderProperty]), s) != nil {
		return nil
	}
	return s
}

func (s *sender) isWaiting() bool { return s != nil && time.Now().Before(s.Deadline) }

// senderAt returns the senderProperty for a port's call.
func (p *responses) senderAt(port string) string {
	s := sender{Key: p.recorder.key(), Message: p.recorder.id, Deadline: p.deadline}
	if p.sender != nil {
		s = *p.sender
	}
	s.Last = p.repliesFrom(port)
	encoded, _ := json.Marshal(s) // its types cannot fail
	return string(encoded)
}

// passesSenderOn reports whether a port's call takes over the duty to answer the sender.
func (p *responses) passesSenderOn(port string) bool {
	if p.replyFrom == "" {
		return false
	}
	if p.repliesFrom(port) {
		return p.sender != nil || p.ports.Policy(port).ResponseRoute != nil
	}
	if !p.ports.ResponsesReach(port, p.replyFrom) {
		return false
	}
	fate := p.fate.current()
	direct := slices.Concat(fate.GetPending(), fate.GetDelivered(), fate.GetWaived())
	return !slices.ContainsFunc(direct, p.repliesFrom)
}

// hasPassedSenderOn reports whether such a port has the message. A port that is no longer deployed
// counts, because a missing answer is safer than a wrong one.
func (p *responses) hasPassedSenderOn() bool {
	return slices.ContainsFunc(p.fate.current().GetDelivered(), func(port string) bool {
		if _, dropped := p.dropped.Load(port); dropped {
			return false
		}
		return p.passesSenderOn(port) || p.ports.Get(port) == nil
	})
}

func chainOutcome(f *pb.Fate) string { return f.GetRequest().GetReply().GetSummary()[chainedSummary] }
func isChained(f *pb.Fate) bool      { return chainOutcome(f) != "" }

func chainedReply(outcome string) *pb.Reply {
	return &pb.Reply{Summary: map[string]string{chainedSummary: outcome}}
}

// outcome returns how the chain of a delivered call has ended for its sender.
func (o *call) outcome(fate *pb.Fate) string {
	switch {
	case isChained(fate):
		return chainOutcome(fate)
	case o.responses.sender.Last:
		return chainAccepted
	case items.HasNegativeReply(fate), len(fate.GetFailures()) > 0:
		return chainRejected
	}
	return chainAccepted
}

// lastAnswer is the outcome of a chain.
type lastAnswer struct {
	verdict  adapterpb.Verdict
	reason   string
	response *adapterpb.Response // may be nil
}

// asResponse converts the result of response steps, which may be nil. It leaves out the inherited
// properties: the sender must not get the status of an earlier call, or its own headers.
func asResponse(m *Message, call *adapterpb.Item) *adapterpb.Response {
	if m == nil {
		return nil
	}
	body := m.GetParts()[0]
	r := &adapterpb.Response{ContentType: body.GetContentType(), Context: maps.Clone(m.GetContext()), Body: body.GetInline()}
	for name := range strings.SplitSeq(call.GetContext()[inheritedProperty], "\n") {
		if r.Context[name] == call.GetContext()[name] {
			delete(r.Context, name)
		}
	}
	if body.GetSpooled() != "" {
		r.Spooled = body
	}
	return r
}

// answerSender stores a chain's outcome, and wakes its sender. The outcome of a resumed call replaces
// the earlier one.
func (p *responses) answerSender(ctx context.Context, a lastAnswer) error {
	s := p.sender
	remembered := p.fate.store.Replica(p.store.Record, s.Key).GetMessageId() == s.Message
	if !remembered && !s.isWaiting() {
		p.fate.queueIfPortless(apitypes.OutcomeFilteredOut)
		p.recorder.addEvent(Event{Kind: "dropped", Text: "the reply: the sender has left, and cannot ask for it again"})
		return nil
	}
	content := contentOfResponse(a.response)
	content.Context = map[string]string{}
	maps.Copy(content.Context, a.response.GetContext())
	content.Context[answerVerdict] = a.verdict.String()
	content.Context[answerReason] = a.reason
	if a.response == nil || a.response.GetLost() != "" {
		content.Context[answerNoResponse] = "true"
	}
	item := &adapterpb.Item{Key: items.ReplyKeyPrefix + s.Key, Size: bodySize(a.response), Request: &adapterpb.Request{}}
	p.store.Drop(item.Key)
	if err := p.storeResponse(ctx, kept.Copy{Message: s.Message, Item: item, Content: content, Only: true}, p.store.Add); err != nil {
		return err
	}
	if !p.store.IsShared(item.Key) { // or the node would report it as an item that the ledger lacks
		if err := p.store.Contents.Confirm(p.store.Record, item.Key); err != nil {
			p.recorder.log().Warn("cannot mark the stored reply as recorded in the ledger", "error", err)
		}
	}
	p.fate.queueIfPortless(apitypes.OutcomeDelivered)
	p.recorder.addEvent(Event{Kind: "replied", Text: "to the sender of message " + s.Message})
	p.senders.wake(s.Key)
	return nil
}

// storedAnswer returns the outcome of a request's chain, as far as it is known.
func (p *responses) storedAnswer(ctx context.Context) lastAnswer {
	a := lastAnswer{verdict: adapterpb.Verdict_VERDICT_SUSPENDED}
	key := items.ReplyKeyPrefix + p.recorder.key()
	if !p.store.Has(key) {
		a.reason = "the request was accepted, but the answer of send port " + p.replyFrom + " is not available"
		switch chainOutcome(p.fate.current()) {
		case chainAccepted:
			a.verdict = adapterpb.Verdict_VERDICT_DELIVERED
			a.response = ports.LostResponse(nil, a.reason)
		case chainRejected:
			a.verdict = adapterpb.Verdict_VERDICT_REJECTED
			a.reason = "the request has failed; to send it again, use a new key"
		}
		return a
	}
	r := &adapterpb.Response{}
	if err := p.readReply(ctx, key, r); err != nil {
		a.reason = "cannot read the stored response: " + err.Error()
		return a
	}
	a.verdict = adapterpb.Verdict(adapterpb.Verdict_value[r.Context[answerVerdict]])
	a.reason = r.Context[answerReason]
	if r.Context[answerNoResponse] == "" {
		r.Context = maps.Clone(r.Context)
		maps.DeleteFunc(r.Context, func(name, _ string) bool { return strings.HasPrefix(name, answerPrefix) })
		a.response = p.forListener(ctx, r)
	}
	return a
}

// Senders are the senders that wait for a chain of calls. They hold no slot or lane of the location,
// because the calls need those. Safe for concurrent use.
type Senders struct {
	handler *sources.Handler
	start   func(func(context.Context))
	count   func(by int)

	mu     sync.Mutex
	timers map[string]*time.Timer // by key; each answers its sender
}

// NewSenders returns the Senders of a location. start runs a function as one of the location's tasks.
// count is called when the number of senders changes.
func NewSenders(handler *sources.Handler, start func(func(context.Context)), count func(by int)) *Senders {
	return &Senders{handler: handler, start: start, count: count, timers: map[string]*time.Timer{}}
}

// wait calls answer at the deadline, or after wake. It replaces an earlier sender with the key.
func (s *Senders) wait(key string, deadline time.Time, answer func(context.Context, *sources.Session)) {
	s.count(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	if earlier := s.timers[key]; earlier != nil && earlier.Stop() {
		s.count(-1)
	}
	var timer *time.Timer
	timer = time.AfterFunc(time.Until(deadline), func() {
		s.mu.Lock()
		if s.timers[key] == timer {
			delete(s.timers, key)
		}
		s.mu.Unlock()
		s.start(func(ctx context.Context) {
			defer s.count(-1)
			session := s.handler.Open(key)
			defer s.handler.Close(session)
			answer(ctx, session)
		})
	})
	s.timers[key] = timer
}

func (s *Senders) wake(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if timer := s.timers[key]; timer != nil && timer.Stop() {
		timer.Reset(0)
	}
}

// awaitChain answers the sender of a delivered request once its chain has an outcome. It does not block.
func (p *responses) awaitChain() {
	if p.deadline.IsZero() { // the sender has left, and a repeat gets a delivery of its own
		return
	}
	key := p.recorder.key()
	p.senders.wait(key, p.deadline, p.relayAnswer)
	if p.store.Has(items.ReplyKeyPrefix+key) || chainOutcome(p.fate.current()) != chainDetached {
		p.senders.wake(key)
	}
}

func (p *responses) relayAnswer(ctx context.Context, session *sources.Session) {
	last := p.storedAnswer(ctx)
	request := p.recorder.item.GetRequest()
	a := &adapterpb.Answer{MessageId: p.recorder.id, Fingerprint: request.GetFingerprint(), Response: last.response}
	a.Partial = last.verdict == adapterpb.Verdict_VERDICT_REJECTED // the first call has been made
	if last.verdict == adapterpb.Verdict_VERDICT_SUSPENDED {
		a.Serial = request.GetSerial() // a repeat may still get the outcome
	}
	session.Answer(ctx, last.verdict, last.reason, a)
	if !p.hasKey() || bodySize(last.response) > maxStoredReply {
		p.store.Drop(items.ReplyKeyPrefix + p.recorder.key())
	}
}
