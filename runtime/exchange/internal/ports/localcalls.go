package ports

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/internal/crashes"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// call is a request that holds its message's lock and one of its port's slots.
type call struct {
	request Request
	port    *localPort
	result  *Result
	number  uint64
	// Handle sets answer, and then sends the call to answers, which has room for it.
	answer   *adapterpb.FromAdapter
	answers  chan *call
	released bool
}

func (r *Request) messageAtPort() messageAtPort { return messageAtPort{r.Port, r.Message.GetId()} }

func (r *Request) isPaused() bool { return r.Through != nil && r.Through.IsPaused(time.Now()) }

// Call passes a request to a port on this node, and returns the answer.
func (p *Local) Call(ctx context.Context, r Request) (reply Reply, err error) {
	name := r.Port
	r.Waiter = nil // the caller gets the result
	if r.Op != OpSend && r.Op != OpProbe {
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
		err = Unreachable("send port %s is not running on this node", name)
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
	var result Result
	p.ask(ctx, []call{{request: r, port: port, result: &result}})
	return result.Reply, result.Err
}

// CallBatch passes requests to the ports on this node; see [Caller]. Those that need not wait reach the
// handler together, and each of the others waits by itself.
func (p *Local) CallBatch(ctx context.Context, batch []Request) []Result {
	calls := p.admitReady(batch)
	callAlone := func(r Request) (Reply, error) { return p.Call(ctx, r) }
	if len(calls) == 0 {
		return CallEach(batch, callAlone)
	}
	results := make([]Result, len(batch))
	var others sync.WaitGroup
	defer others.Wait()
	if n := len(calls); n < len(batch) {
		others.Go(func() { copy(results[n:], CallEach(batch[n:], callAlone)) })
	}
	for i := range calls {
		calls[i].result = &results[i]
	}
	p.ask(ctx, calls)
	return results
}

// admitReady admits the sends at the start of a batch for which their port has room now.
func (p *Local) admitReady(batch []Request) []call {
	if len(batch) == 0 || batch[0].Op != OpSend {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	port := p.byName[batch[0].Port]
	if port == nil || port.rate != nil {
		return nil
	}
	calls := make([]call, 0, len(batch))
	for _, r := range batch {
		_, locked := p.messageLocks[r.messageAtPort()]
		ready := r.Op == OpSend && r.Port == port.name && !locked
		if !ready || !port.tryAcquire() {
			break
		}
		p.messageLocks[r.messageAtPort()] = nil
		calls = append(calls, call{request: r, port: port})
	}
	return calls
}

// ask sends calls to their port's handler, and sets their results. A call is released when the handler
// replies or exits, which may be after ctx is done.
func (p *Local) ask(ctx context.Context, calls []call) {
	link := calls[0].port.link
	answers := make(chan *call, len(calls))
	p.mu.Lock()
	for i := range calls {
		p.next++
		calls[i].number = p.next
		calls[i].answers = answers
		p.calls[p.next] = &calls[i]
	}
	p.mu.Unlock()

	open := 0
	for i := range calls {
		c := &calls[i]
		if err := link.Send(ctx, c.request.toAdapter(c.number)); err != nil {
			p.release(c)
			c.notSent(err)
			continue
		}
		open++
		if g := c.request.Growth; g != nil {
			following, stop := context.WithCancelCause(ctx)
			defer stop(errAnswered)
			p.tasks.Go(func() { reportGrowth(following, g, link, c.number) })
		}
	}
	open = p.collect(calls, open, ctx.Done())
	if open == 0 {
		return
	}
	var abandoned []*call
	for i := range calls {
		if c := &calls[i]; !c.released {
			c.interrupt(ctx.Err())
			abandoned = append(abandoned, c)
		}
	}
	// The handler is still working on these messages. Keep their locks until it has finished.
	p.tasks.Go(func() {
		p.collect(calls, open, nil)
		for _, c := range abandoned {
			c.request.ResponseRoom.Clear() // the handler may spool a response after the caller has freed the room
		}
	})
}

// collect finishes the open calls as the handler answers them. It returns how many are left when stop is closed.
func (p *Local) collect(calls []call, open int, stop <-chan struct{}) (left int) {
	answers := calls[0].answers
	exited := calls[0].port.link.Done()
	for open > 0 {
		var c *call
		if len(answers) > 0 { // an answer counts even if the handler has exited since
			c = <-answers
		} else {
			select {
			case c = <-answers:
			case <-exited:
				p.releaseUnanswered(calls)
				return 0
			case <-stop:
				return open
			}
		}
		if !c.released {
			open--
			p.release(c)
			c.finish(replyOf(c.answer))
		}
	}
	return 0
}

func (p *Local) releaseUnanswered(calls []call) {
	for i := range calls {
		if c := &calls[i]; !c.released {
			p.release(c)
			c.finish(Reply{}, fmt.Errorf("send port %s: its adapter exited (`fairlead events` has the cause): %w", c.request.Port, ErrInterrupted))
		}
	}
}

// release frees a call's slot and its message's lock.
func (p *Local) release(c *call) {
	c.released = true
	<-c.port.slotsFor(&c.request)
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.calls, c.number)
	p.unlockMessageLocked(c.request.messageAtPort())
}

// notSent finishes a call that the link did not take.
func (c *call) notSent(err error) {
	_, refused := errors.AsType[*crashes.RefusedError](err)
	switch {
	case refused && c.request.Op == OpProbe: // in_doubt decides, as for a port that cannot probe
		c.finish(Reply{Arrival: adapterpb.Arrival_ARRIVAL_UNKNOWN}, nil)
	case refused:
		c.finish(Reply{}, &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: err.Error()})
	case errors.Is(err, crashes.ErrNotSent):
		c.finish(Reply{}, Unreachable("send port %s: %v", c.request.Port, err))
	default:
		c.interrupt(err)
	}
}

func (c *call) interrupt(cause error) {
	c.finish(Reply{}, fmt.Errorf("send port %s: %w: %w", c.request.Port, ErrInterrupted, cause))
}

// finish sets the call's result, unless its caller has given up.
func (c *call) finish(reply Reply, err error) {
	if c.result != nil {
		reply.Destination = c.port.destination
		*c.result = c.request.answered(reply, err)
		c.result = nil
	}
}
