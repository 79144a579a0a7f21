package sdk

import (
	"context"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// errNoContent is the error for reading a part in Publish, or in a Probe that has no content.
var errNoContent = errors.New("only the size and checksum of the content are available")

// errNoStaging is the error for a staging call to a port that does not stage. It is permanent,
// because the port keeps its configuration until it is closed.
func errNoStaging(port string) error {
	return Permanent(fmt.Errorf("send port %q is not configured to stage messages", port))
}

// stage calls Stage and validates the receipt.
func (p *port) stage(ctx context.Context, m *Message) (string, error) {
	if p.stager == nil {
		return "", errNoStaging(p.name)
	}
	receipt, err := p.stager.Stage(ctx, m)
	if err != nil {
		return receipt, err
	}
	validLength := receipt != "" && len(receipt) <= MaxReceiptBytes
	if validLength && utf8.ValidString(receipt) {
		return receipt, nil
	}
	if receipt != "" {
		_, err = p.stager.Abort(ctx, receipt) // the runtime never sees this receipt, so it cannot abort it
	}
	return "", Permanent(errors.Join(fmt.Errorf("adapter bug: invalid receipt of %d bytes; a receipt must be 1 to %d bytes of UTF-8",
		len(receipt), MaxReceiptBytes), err))
}

func (s *session) publish(m *adapterpb.Publish) {
	s.resolve(m, "publish", sendTimeout, func(ctx context.Context, sink StagingSink, answer *adapterpb.Resolved) error {
		msg, err := sdkMessage(m.GetMessage(), nil)
		if err != nil {
			return err
		}
		for i := range msg.Parts {
			msg.Parts[i].staged = true
		}
		result, err := sink.Publish(ctx, msg, m.GetReceipt(), m.GetRepeated())
		// Publish cannot prove that a message is absent, so any result but Arrived leaves it in doubt.
		answer.Arrival = adapterpb.Arrival_ARRIVAL_UNKNOWN
		if result.Arrival == Arrived {
			answer.Arrival = adapterpb.Arrival_ARRIVAL_ARRIVED
			answer.Inferred = result.Inferred
			answer.Replaced = escapeInvalid(msg.replaced)
			answer.Superseded = msg.superseded
			answer.Written = escapeInvalid(msg.written)
			answer.Address, answer.Answer = msg.wireAnswer()
		}
		return err
	})
}

func (s *session) abort(m *adapterpb.Abort) {
	s.resolve(m, "abort", settleTimeout, func(ctx context.Context, sink StagingSink, answer *adapterpb.Resolved) error {
		arrival, err := sink.Abort(ctx, m.GetReceipt())
		answer.Arrival = wireArrival(arrival)
		return err
	})
}

func (s *session) release(m *adapterpb.Release) {
	s.resolve(m, "release", settleTimeout, func(ctx context.Context, sink StagingSink, _ *adapterpb.Resolved) error {
		return sink.Release(ctx, m.GetReceipt())
	})
}

// receiptCall is a Publish, Abort, Release or Mark request from the runtime.
type receiptCall interface {
	GetCall() uint64
	GetPort() string
}

// resolve runs f in a slot of the call's port and sends the answer that f has filled in. Unlike a
// send, it also runs during a drain, because it completes work that has already begun.
func (s *session) resolve(m receiptCall, what string, limit time.Duration, f func(context.Context, StagingSink, *adapterpb.Resolved) error) {
	p := s.port(m.GetPort())
	sc := s.scope
	if p != nil {
		sc = p.s
	}
	sc.op(func() {
		answer := &adapterpb.Resolved{Call: m.GetCall()}
		var err error
		switch {
		case p == nil:
			err = s.errNoPort(m.GetPort())
		case p.stager == nil:
			err = errNoStaging(p.name)
		default:
			err = p.inSlot(sc.ctx, func() error {
				err := p.call(sc.ctx, what, limit, func(ctx context.Context) error { return f(ctx, p.stager, answer) })
				if _, publishes := m.(*adapterpb.Publish); publishes {
					err = p.withCheck(err)
				}
				p.reportResult(err)
				return err
			})
		}
		if err != nil {
			answer = &adapterpb.Resolved{Call: m.GetCall(), Error: wireError(err)}
		}
		_ = s.out.put(s.ctx, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Resolved{Resolved: answer}})
	})
}
