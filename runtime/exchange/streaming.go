package exchange

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/growing"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A large item is sent while it is still being read, so that the transfer takes as long as the
// slower side and not as long as both together. The intent is committed before the first
// byte is sent, as always. No port lets a message arrive before its content is complete; if
// the reading fails, the sends end without effect and the intent is taken back.

// streamedSend is a send that began before the item was read completely.
type streamedSend struct {
	done chan struct{} // closed when the port has answered
	err  error         // the port's answer; set before done is closed
}

// startStreaming begins to send an item that is still being read, if all its ports support
// growing content and are up. Otherwise the message is sent once it has been read.
func (d *delivery) startStreaming(ctx context.Context, r *adapterpb.Reading, g *growing.Content) {
	if d.currentFate() != nil || d.inDoubt || d.pushed || d.r.awaitsContent(d.item) {
		return // a port may already have the message, and can only be probed with the complete message
	}
	m := d.message(&adapterpb.Content{Context: r.GetContext(), Parts: []*adapterpb.Part{r.GetPart()}})
	ports, err := d.r.portsOf(m)
	if err != nil || len(ports) == 0 {
		return // transfer suspends the item after it has been read
	}
	for _, port := range ports {
		state := d.r.e.sendPorts.get(port)
		if state == nil || !state.breaker.passesNow(time.Now()) || d.r.e.sendPorts.policy(port).ClaimCheck != nil || !d.r.e.cfg.Deliverer.Follows(ctx, port) {
			return
		}
	}
	d.at(StepRouted)
	if err := d.intend(ctx, ports); err != nil {
		d.log().Warn("not sent ahead", "error", err)
		return
	}
	d.at(StepIntended)
	d.streamed = map[string]*streamedSend{}
	for _, port := range ports {
		send := &streamedSend{done: make(chan struct{})}
		d.streamed[port] = send
		d.r.e.tasks.Go(func() {
			defer close(send.done)
			d.at(StepSending)
			send.err = d.r.e.cfg.Deliverer.DeliverGrowing(ctx, d.r.e.cfg.Tenure, port, m, g)
		})
	}
}

// abortStreaming ends the sends of an item that could not be read completely, and takes its
// intent back, so that the item is new again. If a port cannot rule out that the message has
// arrived, the message stays in doubt.
func (d *delivery) abortStreaming(ctx context.Context, g *growing.Content, why error) error {
	g.Break(why)
	if d.streamed == nil {
		return nil
	}
	inDoubt := false
	for port := range d.streamed {
		arrived, mayHaveArrived := d.streamingResult(ctx, port, d.r.e.sendPorts.policy(port))
		inDoubt = inDoubt || arrived || mayHaveArrived
	}
	d.streamed = nil
	if inDoubt || ctx.Err() != nil {
		d.markInDoubt()
		return nil
	}
	if err := d.commit(ctx, &pb.FateChange{Change: &pb.FateChange_Forget{Forget: &pb.Forget{}}}); err != nil {
		return fmt.Errorf("take the intent back: %w", err)
	}
	return nil
}

// streamingResult waits for the result of a send that began while the item was being read.
// mayHaveArrived means that the port has not confirmed the message, but may have it.
func (d *delivery) streamingResult(ctx context.Context, port string, policy PortPolicy) (arrived, mayHaveArrived bool) {
	send := d.streamed[port]
	if send == nil {
		return false, false
	}
	select {
	case <-send.done:
	case <-ctx.Done():
		return false, true
	}
	if send.err == nil {
		d.at(StepSent)
		return true, false
	}
	d.log().Info("a message that was sent while it was being read has not arrived", "port", port, "error", send.err)
	return false, policy.afterFailure(send.err, errors.Is(send.err, ErrInterrupted), 0).mayHaveArrived
}

// complete notes that the whole item has been read. Only content with a single part, as
// announced, can be streamed.
func complete(g *growing.Content, parts []*adapterpb.Part) {
	if len(parts) != 1 {
		g.Break(errors.New("the content no longer has a single part"))
		return
	}
	g.Complete(parts[0].GetSize(), parts[0].GetSha256())
}
