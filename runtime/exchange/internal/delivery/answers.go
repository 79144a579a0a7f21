package delivery

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// The sender of a request, not the port's retry policy, decides what follows a negative answer of the
// reply_from port. A final answer finishes the port as a delivery does, and is committed with the
// request's key. A temporary one ends the delivery, and the sender's repeat continues it.

// errDeclined ends a delivery whose sender gets a temporary answer.
var errDeclined = fmt.Errorf("the destination asks the sender to try again: %w", errEnded)

// senderWaits reports whether a port's answer goes to a sender that is still responsible for the
// message. Once the content is stored, an operator is.
func (p *responses) senderWaits(port string) bool {
	return p.relay != nil && p.repliesFrom(port) && !p.store.Has(p.journal.key())
}

// isAnswer reports whether an attempt has failed with an answer that overrides the retry policy.
func (s *portSend) isAnswer(policy *ports.Policy, err error) bool {
	hasReply := s.last.Response != nil && s.responses.repliesFrom(s.port)
	if !hasReply || ports.ToWire(err).GetUnanswered() {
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
	s.journal.noteAttempt(s.port, s.attempts.Counted(), err, 0)
	err = fmt.Errorf("send port %q: %w", s.port, err)
	switch {
	case isTemporary(err):
		s.responses.declined.Store(&err)
		s.halt.signal(errDeclined)
		return errDeclined
	case s.responses.senderWaits(s.port) && s.responses.canRecord(), s.responses.sender.isWaiting():
		s.refusal = err
		return nil
	}
	s.refusal = err
	return &suspension{reason: err.Error(), final: true}
}

// commitRefusal finishes a port with its final negative answer, and passes that to the sender.
func (f *fanOut) commitRefusal(ctx context.Context, s *portSend) error {
	if s.doubt.open && errors.Is(f.halt.err(), errSenderLeft) {
		if err := f.fate.report(ctx, "response-lost", s.port, "the request failed after its sender had left: "+s.refusal.Error()); err != nil {
			return err
		}
	}
	if err := f.commitFinished(ctx, s.port, f.responses.outcomeOf(s, false)); err != nil {
		return err
	}
	f.journal.countFailed()
	f.journal.addEvent(Event{Kind: "discarded", Port: s.port, Text: "the sender was told that the request failed: " + s.refusal.Error()})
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
