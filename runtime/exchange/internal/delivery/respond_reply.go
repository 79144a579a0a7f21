package delivery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A reply is the response that goes to the sender of a request. For repeats, the ledger records its
// outcome with the request's key, and a replicated store keeps its body.

const (
	// maxSummary and maxInlineReply are the protocol's limits, in bytes.
	maxSummary     = 256
	maxInlineReply = 3 << 20
	// maxStoredReply keeps a few downloads from filling the queue servers until their keys expire.
	maxStoredReply = 64 << 20
)

func (p *responses) hasKey() bool { return p.recorder.item.GetRequest().GetRememberMs() != 0 }

// outcomeOf returns what the ledger records of a finished send, or nil. An empty Reply means that
// a step has dropped the message, so that there was no response to lose.
func (p *responses) outcomeOf(s *portSend, chained bool) *pb.Reply {
	if chained {
		return chainedReply(chainDetached)
	}
	if !p.repliesFrom(s.port) {
		return nil
	}
	r := s.last.Response
	negative := s.refusal != nil
	outcome := &pb.Reply{Negative: negative, MaybeProcessed: negative && s.doubt.open}
	size := 0
	for name, value := range r.GetSummary() {
		size += len(name) + len(value)
	}
	if size <= maxSummary && len(r.GetContentType()) <= maxSummary {
		outcome.ContentType = r.GetContentType()
		outcome.Summary = r.GetSummary()
	}
	if s.state == dropped || negative {
		return outcome
	}
	if p.hasKey() && !isEmptyReply(outcome) {
		return outcome
	}
	return nil
}

func isEmptyReply(r *pb.Reply) bool {
	return r != nil && !r.Negative && r.ContentType == "" && len(r.Summary) == 0
}

// replyCopy returns what to store of a response, and whether its sender can ask for that again.
func (p *responses) replyCopy(port string, r *adapterpb.Response) (kept.Copy, bool) {
	if r == nil || !p.repliesFrom(port) {
		return kept.Copy{}, false
	}
	repeatable := p.store.Replicated && p.hasKey()
	storable := r.GetLost() == "" && bodySize(r) <= maxStoredReply
	if !repeatable || !storable {
		return kept.Copy{}, false
	}
	item := &adapterpb.Item{Key: items.ReplyKeyPrefix + p.recorder.key(), Size: bodySize(r), Request: p.recorder.item.GetRequest()}
	return kept.Copy{Record: p.store.Record, Message: p.recorder.id, Item: item, Content: contentOfResponse(r)}, true
}

// storeReply stores a positive reply.
func (p *responses) storeReply(ctx context.Context, port string, r *adapterpb.Response) error {
	if r.GetSpooled() != nil {
		p.tryStoreReply(ctx, port, r)
	} else if c, ok := p.replyCopy(port, r); ok {
		return p.storeResponse(ctx, c, p.store.Add)
	}
	return nil
}

// tryStoreReply stores a reply without making its sender wait for space. A negative one must be
// committed first, because the next owner takes a stored reply for proof of delivery.
func (p *responses) tryStoreReply(ctx context.Context, port string, r *adapterpb.Response) {
	if c, ok := p.replyCopy(port, r); ok && p.store.Contents != nil {
		if err := p.store.Add(ctx, c); err != nil {
			p.recorder.log().Warn("cannot store the response; a repeat of the request gets only its outcome", "error", err)
		}
	}
}

// dropEarlierReply removes the reply to a forgotten request with the same key, because it would count as
// proof that this one has arrived. It returns false if that reply is still stored.
func (p *responses) dropEarlierReply() bool {
	if p.replyFrom == "" {
		return true
	}
	key := items.ReplyKeyPrefix + p.recorder.key()
	p.store.Drop(key)
	return !p.store.Has(key)
}

// forSender returns the response for the sender of a request, or nil if it gets none.
func (p *responses) forSender(ctx context.Context) *adapterpb.Response {
	r := p.reply.Load()
	if r == nil && p.replyFrom != "" {
		r = p.earlierReply(ctx)
	}
	return p.forListener(ctx, r)
}

// forListener returns a response in a form that the location's adapter supports.
func (p *responses) forListener(ctx context.Context, r *adapterpb.Response) *adapterpb.Response {
	if r.GetSpooled() == nil {
		return r
	}
	// Lost stays set for an older adapter that has replaced the one that offered the request.
	large := ports.LostResponse(r, "the response exceeds 3 MiB, which the location's adapter does not support; upgrade the adapter")
	if p.recorder.item.GetRequest().GetLargeResponse() {
		large.Spooled = r.GetSpooled()
		large.Context = r.GetContext()
	} else {
		_ = p.fate.report(ctx, "response-lost", p.replyFrom, large.Lost) // it is logged in any case
	}
	return large
}

// earlierReply returns what remains of the reply that another delivery has received, or nil.
func (p *responses) earlierReply(ctx context.Context) *adapterpb.Response {
	fate := p.fate.current()
	key := items.ReplyKeyPrefix + p.recorder.key()
	outcome := fate.GetRequest().GetReply()
	r := &adapterpb.Response{ContentType: outcome.GetContentType(), Summary: outcome.GetSummary()}
	switch {
	case isChained(fate): // another port has failed, which the chain's answer must not hide
		return nil
	case p.store.Has(key):
		if err := p.readReply(ctx, key, r); err != nil {
			return ports.LostResponse(r, "cannot read the stored response: "+err.Error())
		}
		if r.Context[answerVerdict] != "" { // likewise
			return nil
		}
		return r
	case isEmptyReply(outcome), outcome == nil && !p.hasAccepted(fate) && !p.hasFailed(fate):
		return nil
	}
	return ports.LostResponse(r, "the request was processed, but its response is not stored; keep: cluster on the location stores responses of up to 64 MiB")
}

// hasAccepted reports whether a port that replies to the sender has accepted the message.
func (p *responses) hasAccepted(fate *pb.Fate) bool {
	answered := func(port string) bool { return p.repliesFrom(port) && fate.ProgressAt(port).GetResult() != nil }
	if slices.ContainsFunc(fate.GetPending(), answered) {
		return true
	}
	return slices.ContainsFunc(fate.GetDelivered(), p.repliesFrom) && !items.HasNegativeReply(fate)
}

// hasFailed reports whether such a port has passed the message to its failed_to port.
func (p *responses) hasFailed(fate *pb.Fate) bool {
	// A failed_to port records only the first of several ports that fail, but each of them is waived.
	onWayToReply := func(port string) bool { return p.repliesFrom(port) || p.passesSenderOn(port) }
	failed := len(fate.GetFailures()) > 0 && slices.ContainsFunc(fate.GetWaived(), onWayToReply)
	return failed && !p.hasAccepted(fate) && !isChained(fate)
}

// wasDiverted reports whether the location's failed_to port got the message instead of such a port.
func (p *responses) wasDiverted(fate *pb.Fate) bool {
	return p.replyFrom != "" && locationFailure(fate) != nil && !slices.ContainsFunc(fate.GetDelivered(), p.repliesFrom)
}

// readReply reads a stored reply into r.
func (p *responses) readReply(ctx context.Context, key string, r *adapterpb.Response) error {
	_, content, err := p.store.Contents.Find(ctx, p.store.Record, key)
	if err != nil {
		return err
	}
	part, err := OpenPart(content, 0)
	if err != nil {
		return err
	}
	defer part.Body.Close()
	r.ContentType = part.ContentType
	r.Context = content.GetContext()
	if body := content.GetParts()[0]; body.GetSize() > maxInlineReply {
		r.Spooled = body
		return nil
	}
	r.Body, err = io.ReadAll(part.Body)
	return err
}

// The sender of a request, not the port's retry policy, decides what follows a negative answer of the
// reply_from port. A final answer finishes the port as a delivery does, and is committed with the
// request's key. A temporary one ends the delivery, and the sender's repeat continues it.

// errDeclined ends a delivery whose sender gets a temporary answer.
var errDeclined = fmt.Errorf("the destination asks the sender to try again: %w", errEnded)

// senderWaits reports whether a port's answer goes to a sender that is still responsible for the
// message. Once the content is stored, an operator is.
func (p *responses) senderWaits(port string) bool {
	return p.relay != nil && p.repliesFrom(port) && !p.store.Has(p.recorder.key())
}

// isAnswer reports whether an attempt has failed with an answer that overrides the retry policy.
func (s *portSend) isAnswer(policy *ports.Policy, err error) bool {
	hasReply := s.last.Response != nil && s.responses.repliesFrom(s.port)
	if !hasReply || s.lostAnswer != nil || ports.ToWire(err).GetUnanswered() {
		return false
	}
	switch kind := ports.KindOf(err); {
	case kind == adapterpb.Error_RETRYABLE:
		return true
	case !isTemporary(err):
		// Older adapters give no summary. A refusal had no effect, so their repeats can ask again.
		return !policy.HasFallback() && len(s.last.Response.GetSummary()) > 0
	case kind == adapterpb.Error_DISCONNECTED && policy.Backup != "" && policy.BackupAfter > 0:
		return false // the backup port is meant to answer during an outage
	}
	// Without a key, a repeat would duplicate an earlier attempt that has arrived.
	return s.responses.senderWaits(s.port) && (s.responses.hasKey() || !s.doubt.open)
}

func isTemporary(err error) bool {
	kind := ports.KindOf(err)
	return kind == adapterpb.Error_BUSY || kind == adapterpb.Error_DISCONNECTED
}

// takeAnswer ends the attempts after an answer. It returns nil if the answer is to be committed.
func (s *portSend) takeAnswer(port *ports.Port, err error) error {
	port.Failed(err)
	// A refusal shows the breaker that the port works. A series of them raises an alert.
	port.Breaker.Report(s.attempts, &ports.AdapterError{Kind: adapterpb.Error_PERMANENT}, time.Now())
	s.recorder.noteAttempt(s.port, s.attempts.Counted(), err, 0)
	err = fmt.Errorf("send port %q: %w", s.port, err)
	switch {
	case isTemporary(err):
		s.responses.declined.Store(&err)
		s.halt.signal(errDeclined)
		return errDeclined
	case s.responses.senderWaits(s.port), s.responses.sender.isWaiting():
		s.refusal = err
		return nil
	}
	s.refusal = err
	return &suspension{code: reasons.ChainFailed, reason: err.Error(), final: true}
}

// commitRefusal finishes a port with its final negative answer, and passes that to the sender.
func (f *fanOut) commitRefusal(ctx context.Context, s *portSend) error {
	if s.doubt.open && errors.Is(f.halt.err(), errSenderLeft) {
		if err := f.fate.report(ctx, "response-lost", s.port, "the request failed after its sender had left: "+s.refusal.Error()); err != nil {
			return err
		}
	}
	f.fate.queueOutcome(s.port, apitypes.OutcomeDiscarded, "")
	if err := f.commitFinished(ctx, s.port, f.responses.outcomeOf(s, false)); err != nil {
		return err
	}
	f.recorder.countFailed()
	f.recorder.recordPortOutcome("discarded", s.port, apitypes.OutcomeDiscarded, "the sender was told that the request failed: "+s.refusal.Error())
	if f.responses.sender != nil {
		return f.responses.answerSender(ctx, lastAnswer{adapterpb.Verdict_VERDICT_REJECTED, s.refusal.Error(), s.last.Response})
	}
	f.responses.reply.Store(s.last.Response)
	f.responses.tryStoreReply(ctx, s.port, s.last.Response)
	f.responses.relayRefusal(ctx)
	return nil
}

// relayRefusal answers a waiting sender if a negative reply is committed. No other port can change that.
func (p *responses) relayRefusal(ctx context.Context) {
	if p.relay != nil && items.HasNegativeReply(p.fate.current()) {
		p.relay(ctx)
	}
}
