package delivery

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
)

// stream is the content of a large item that is still being read. The first attempt at each port
// writes the content as it arrives, so the transfer takes only as long as the slower side. The
// steps are the same as for any other message, and no port makes the message visible before
// finishReading has completed the read step.
type stream struct {
	growth *growing.Content
	done   chan struct{} // closed when reading has ended
	whole  *Message      // nil if reading failed; set before done is closed
}

// errUnread ends a send that had no effect, because the item could not be read completely.
var errUnread = errors.New("the item could not be read completely")

// wait returns the complete message.
func (s *stream) wait(ctx context.Context) (*Message, error) {
	select {
	case <-s.done:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if s.whole == nil {
		return nil, errUnread
	}
	return s.whole, nil
}

// awaitContent blocks until the send's message is complete.
func (s *portSend) awaitContent(ctx context.Context) error {
	if s.stream == nil {
		return nil
	}
	m, err := s.stream.wait(ctx)
	switch {
	case err == nil:
		s.m = m
		s.stream = nil
	case s.doubt.open:
		err = fmt.Errorf("%w: %w", errEnded, err)
	}
	return err
}

// mayStream reports whether delivery may continue before the message is complete. That requires
// that no step needs the complete content, and that all ports are up and support streaming.
func (d *Delivery) mayStream(ctx context.Context, m *Message) bool {
	if d.sends.turn.isAhead() || d.job.BeforeTurn {
		return false
	}
	isNew := d.fate.current() == nil && !d.fate.isInDoubt()
	if !isNew || len(d.predecessors.fates()) > 0 {
		return false
	}
	if d.cfg.Steps != nil || d.cfg.Source.AwaitsContent(d.recorder.item) {
		return false
	}
	ports, err := d.cfg.Router.portsOf(m)
	for _, name := range ports {
		if d.cfg.Ports.Policy(name).ClaimCheck != nil || !d.sends.capabilitiesIfReady(ctx, name).Follows {
			return false
		}
	}
	return err == nil && len(ports) > 0
}

// finishReading reads the rest of a streamed item, if there is one, and completes the read step.
func (d *Delivery) finishReading(ctx context.Context) error {
	s := d.stream
	if s == nil {
		return nil
	}
	d.stream = nil
	d.m = nil
	defer close(s.done)
	content, err := d.reader.session.Rest(ctx)
	if err == nil {
		err = d.accept(ctx, content)
	}
	needsHash := d.recorder.item.GetKept() && d.fate.current() != nil
	if err == nil && needsHash {
		err = d.fate.commit(ctx, d.intent(nil, nil)) // adds the content's hash
	}
	if err != nil {
		s.growth.Break(err)
		return err
	}
	d.recorder.recordRouted(d.fate.current().GetPending(), nil)
	d.recorder.reportArrival(&d.fate, d.m)
	s.whole = d.m
	ports.Complete(s.growth, content.GetParts())
	return nil
}

// abandon handles a streamed item that could not be read completely. results are the results of
// its sends. If none of them can have had an effect, the intent is rolled back and the item
// becomes new again.
func (d *Delivery) abandon(ctx context.Context, unread error, results []error) error {
	d.choice.routed = false
	inDoubt := slices.ContainsFunc(results, func(err error) bool { return !errors.Is(err, errUnread) || errors.Is(err, errEnded) })
	if inDoubt || ctx.Err() != nil {
		d.fate.markInDoubt()
	} else if err := d.fate.commit(ctx, forgetChange()); err != nil {
		return fmt.Errorf("roll back delivery intent: %w", err)
	}
	return d.handleReadError(ctx, unread)
}
