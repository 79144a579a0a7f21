package sdk

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// maxWaiting is the maximum number of calls waiting for a slot on one port.
const maxWaiting = 4096

// port is an open send port.
type port struct {
	*endpoint
	sink    Sink
	async   AsyncSink   // nil unless the sink implements AsyncSink
	streams bool        // see StreamingSink
	stager  StagingSink // nil unless this endpoint stages messages
	waiting atomic.Int64

	sharesMarkers, stagesAhead bool // see BatchStager and AheadStager
	writes                     writeOrder

	connection connectionState
}

func sent(call uint64, err error) *adapterpb.FromAdapter {
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Sent{
		Sent: &adapterpb.Sent{Call: call, Error: wireError(err)}}}
}

// sentMessage builds the reply to a Send that may have succeeded.
func (p *port) sentMessage(call uint64, m *Message, receipt string, err error) *adapterpb.FromAdapter {
	answer := sent(call, err)
	if err == nil || !IsUnanswered(err) {
		answer.GetSent().Response = m.wireResponse()
	}
	if err == nil {
		answer.GetSent().Receipt = receipt
		answer.GetSent().Replaced = escapeInvalid(m.replaced)
		answer.GetSent().Superseded = m.superseded
		answer.GetSent().Dropped = p.wireDropped(m.dropped)
		answer.GetSent().Written = escapeInvalid(m.written)
		answer.GetSent().Address, answer.GetSent().Answer = m.wireAnswer()
	}
	return answer
}

func probed(call uint64, a Arrival, err error) *adapterpb.FromAdapter {
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Probed{
		Probed: &adapterpb.Probed{Call: call, Arrival: wireArrival(a), Error: wireError(err)}}}
}

func (p *port) send(m *adapterpb.Send) {
	if p.start(m) {
		return
	}
	// Register streamed content now, because the runtime's next message may report its progress.
	g := p.s.growths.begin(m)
	stored := p.writes.begin(m.GetMessage())
	p.s.op(func() {
		defer p.s.growths.end(m)
		if stored != nil {
			defer stored()
		}
		if err := p.writes.await(p.s.accepting, m.GetMessage()); err != nil {
			p.emit(sent(m.GetCall(), err))
			return
		}
		var (
			msg     *Message
			receipt string
		)
		err := p.inSlot(p.s.accepting, func() (err error) {
			if msg, err = sdkMessage(m.GetMessage(), g); err != nil {
				return err
			}
			msg.expectResponse(m)
			msg.stored = stored
			if err := p.requireConnection(); err != nil {
				p.reportResult(err)
				return err
			}
			var forSender error
			err = p.callUnlessThrottled(p.s.ctx, "send", sendTimeout, func(ctx context.Context) (err error) {
				defer g.endWith(ctx)()
				watchContent(ctx, msg)
				if m.GetStage() {
					receipt, err = p.stage(ctx, msg)
				} else {
					err = p.sink.Send(ctx, msg)
				}
				err = g.outcome(err)
				if msg.isForSender(err) {
					// The error goes to the waiting sender, and must not make the port back off.
					forSender = err
					err = nil
				}
				return err
			})
			if !g.isBroken() { // otherwise the source failed, not the destination
				err = p.withCheck(err)
				p.reportResult(withoutMessageValues(err, msg))
			}
			return cmp.Or(forSender, err)
		})
		p.emit(p.sentMessage(m.GetCall(), msg, receipt, err))
	})
}

func (p *port) probe(m *adapterpb.Probe) {
	if m.GetConnectionOnly() {
		p.s.op(func() { p.probeConnection(m.GetCall()) })
		return
	}
	p.s.op(func() {
		answer := Unknown
		var found *Message // nil unless the message has arrived
		err := p.inSlot(p.s.accepting, func() error {
			prober, ok := p.sink.(Prober)
			if !ok {
				return nil
			}
			msg, err := sdkMessage(m.GetMessage(), nil)
			if err != nil {
				return err
			}
			err = p.callUnlessThrottled(p.s.ctx, "probe", probeTimeout, func(ctx context.Context) (err error) {
				answer, err = prober.Probe(ctx, msg)
				if err == nil && answer == Arrived {
					found = msg
				}
				return err
			})
			err = p.withCheck(err)
			p.reportResult(withoutMessageValues(err, msg))
			return err
		})
		if err != nil {
			answer = Unknown // a failed probe proves nothing, whatever the adapter returned
		}
		reply := probed(m.GetCall(), answer, err)
		if err == nil && found != nil {
			reply.GetProbed().Written = sanitize(found.written)
			reply.GetProbed().Address, reply.GetProbed().Answer = found.wireAnswer()
		}
		p.emit(reply)
	})
}

// inSlot waits for a slot and runs f. It fails if ctx ends first.
func (p *port) inSlot(ctx context.Context, f func() error) error {
	if p.waiting.Add(1) > maxWaiting {
		p.waiting.Add(-1)
		return Disconnected(fmt.Errorf("more than %d calls are queued on this port", maxWaiting))
	}
	release, err := p.slot(ctx)
	p.waiting.Add(-1)
	if err != nil {
		return err
	}
	defer release()
	return f()
}

// reportResult updates the port's state after a call.
func (p *port) reportResult(err error) {
	switch {
	case err == nil:
		p.report(adapterpb.EndpointState_IDLE, nil)
	case IsDisconnected(err) && p.s.ctx.Err() == nil:
		p.report(adapterpb.EndpointState_BACKING_OFF, err)
	}
}

func (p *port) close() error { return p.recoverPanic("close", p.sink.Close) }
