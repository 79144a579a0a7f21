package ports

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/runtime/internal/crashes"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// call is a request that holds its message's lock and one of its port's slots.
type call struct {
	request Request
	port    *localPort
	number  uint64
	answer  chan *adapterpb.FromAdapter // capacity 1
}

func (r *Request) messageAtPort() messageAtPort { return messageAtPort{r.Port, r.Message.GetId()} }

func (r *Request) isPaused() bool { return r.Through != nil && r.Through.IsPaused(time.Now()) }

// Call passes a request to a port on this node, and returns the answer.
func (p *Local) Call(ctx context.Context, r Request) (reply Reply, err error) {
	name := r.Port
	if r.Op != OpSend && r.Op != OpProbe && r.Op != OpCheckConnection {
		defer func() { p.noteStagingStep(&r, err) }()
	}
	if err := p.lockMessage(ctx, r.messageAtPort()); err != nil {
		return Reply{}, Unreachable("send port %s: an earlier attempt to send this message is still in flight: %v", name, err)
	}
	p.mu.Lock()
	port := p.byName[name]
	p.mu.Unlock()
	switch {
	case port == nil:
		err = NotRunning("send port %s is not running on this node", name)
	case port.can.supports(r.Op):
		if r.Op == OpStage || r.Op == OpMark {
			p.beginStaging(port, &r)
		}
		err = port.admit(ctx, &r)
		if err == nil && r.isPaused() {
			<-port.slotsFor(&r)
			err = ErrWithdrawn
		}
	case r.Op == OpStage, r.Op == OpMark:
		err = Unreachable("send port %s no longer supports staging", name)
	default: // the receipt is from an earlier configuration of the port
		p.unlockMessage(r.messageAtPort())
		return Reply{Arrival: adapterpb.Arrival_ARRIVAL_UNKNOWN}, nil
	}
	if err != nil {
		p.unlockMessage(r.messageAtPort())
		return Reply{}, err
	}
	reply, err = p.ask(ctx, &call{request: r, port: port, answer: make(chan *adapterpb.FromAdapter, 1)})
	reply.Destination = port.destination
	return reply, err
}

// CallBatch passes requests to the ports on this node; see [Caller]. A handler's link combines concurrent
// calls into one write, whether or not they are in a batch.
func (p *Local) CallBatch(ctx context.Context, batch []Request) []Result {
	return CallEach(batch, func(r Request) (Reply, error) { return p.Call(ctx, r) })
}

// ask sends a call to its port's handler. The call is released when the handler replies or exits, which
// may be after ctx is done.
func (p *Local) ask(ctx context.Context, c *call) (Reply, error) {
	link := c.port.link
	p.mu.Lock()
	p.next++
	c.number = p.next
	p.calls[c.number] = c
	c.port.search.count(c.request.Op, 1)
	p.mu.Unlock()

	if err := link.Send(ctx, c.request.toAdapter(c.number)); err != nil {
		p.release(c)
		return c.notSent(err)
	}
	if g := c.request.Growth; g != nil {
		following, stop := context.WithCancelCause(ctx)
		defer stop(errAnswered)
		p.tasks.Go(func() { reportGrowth(following, g, link, c.number) })
	}
	select {
	case answer := <-c.answer:
		p.release(c)
		return replyOf(answer)
	case <-link.Done():
		p.release(c)
		if len(c.answer) > 0 { // an answer counts even if the handler has exited since
			return replyOf(<-c.answer)
		}
		return Reply{}, fmt.Errorf("send port %s: its adapter exited (`fairlead events` has the cause): %w", c.request.Port, ErrInterrupted)
	case <-ctx.Done():
		p.tasks.Go(func() { p.releaseAbandoned(c) })
		return Reply{}, c.interrupted(ctx.Err())
	}
}

// releaseAbandoned keeps a message locked for as long as the handler works on it.
func (p *Local) releaseAbandoned(c *call) {
	select {
	case <-c.answer:
	case <-c.port.link.Done():
	}
	p.release(c)
	c.request.ResponseRoom.Clear() // the handler may spool a response after the caller has freed the room
}

// release frees a call's slot and its message's lock.
func (p *Local) release(c *call) {
	<-c.port.slotsFor(&c.request)
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.calls, c.number)
	c.port.search.count(c.request.Op, -1)
	p.unlockMessageLocked(c.request.messageAtPort())
}

// notSent returns the result of a call that the link did not take.
func (c *call) notSent(err error) (Reply, error) {
	_, refused := errors.AsType[*crashes.RefusedError](err)
	switch {
	case refused && c.request.Op == OpProbe: // in_doubt decides, as for a port that cannot probe
		return Reply{Arrival: adapterpb.Arrival_ARRIVAL_UNKNOWN}, nil
	case refused:
		return Reply{}, &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: err.Error()}
	case errors.Is(err, crashes.ErrNotSent):
		return Reply{}, Unreachable("send port %s: %v", c.request.Port, err)
	}
	return Reply{}, c.interrupted(err)
}

func (c *call) interrupted(cause error) error {
	return fmt.Errorf("send port %s: %w: %w", c.request.Port, ErrInterrupted, cause)
}
