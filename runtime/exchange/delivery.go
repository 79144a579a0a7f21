package exchange

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/growing"
	"github.com/fairlead-io/fairlead/internal/itemcontext"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// answerLimit bounds the wait for an adapter's answer. The SDK ends every call of an adapter
// within an hour, so a later answer is not to be expected.
const answerLimit = 70 * time.Minute

var (
	errDraining = errors.New("the host is draining")
	errGone     = errors.New("the item is not at the source any more")
	// errEnded ends a delivery whose item was not settled, without another attempt.
	errEnded = errors.New("ended")
)

// delivery delivers one item from its source to its ports. transfer has the steps in order; each
// is committed before the next begins, so that the next owner continues at the same step.
type delivery struct {
	candidate
	r    *receiver
	link Link
	id   string // the message's ID, the same at every attempt
	// inDoubt means that an attempt from before this delivery may have arrived.
	inDoubt bool
	resend  *resendPermit // nil unless an operator has resumed the item
	// replies has the source's answers.
	replies chan *adapterpb.FromAdapter
	// recorded means that the ledger has the item's fate although the location delivers at least
	// once; see skipsLedger.
	recorded atomic.Bool
	// routed means that this delivery has determined the ports, by today's deployment.
	routed bool
	// m is the message once its content has been read. Large content is in room.
	m    *Message
	room *reservation

	mu       sync.Mutex
	fate     *pb.Fate      // the committed fate; replaced and never modified; nil: none
	attempts []*pb.Attempt // the last failed attempts, the newest last
	// redirects serializes redirect, because two ports may have the same backup port.
	redirects sync.Mutex

	// growth is the progress of reading a large item; nil before the reading.
	growth atomic.Pointer[growing.Content]
	// fresh means that the item had no fate, and that its arrival has not been reported yet.
	fresh bool
	// streamed has the sends that began before the item was read completely, by port.
	streamed map[string]*streamedSend
	claims   claims
	// file is the name of the file whose content the message has instead of a claim.
	file string

	// keeping guards the fields below; see kept.go.
	keeping sync.Mutex
	whole   *adapterpb.Content // the complete content; nil: not read yet
	gone    bool               // the source no longer has the item
	stored  bool               // the content is in the store
}

func newDelivery(r *receiver, next candidate, fate *pb.Fate, inDoubt bool) *delivery {
	d := &delivery{
		candidate: next, r: r, link: r.link, id: fate.GetMessageId(), fate: fate, inDoubt: inDoubt, fresh: fate == nil,
	}
	if k := r.fates[next.item.GetKey()]; k != nil {
		d.resend = k.resend
	}
	d.replies = newReplies()
	d.recorded.Store(fate != nil)
	return d
}

func newReplies() chan *adapterpb.FromAdapter { return make(chan *adapterpb.FromAdapter, 4) }

// run does what the item needs. After an error the delivery ends, and the item continues with the
// next listing, offer or owner. Only in an ordered lane does run itself try again, because no
// other item may overtake this one.
func (d *delivery) run(ctx context.Context, a action) {
	defer func() {
		d.saveOnlyCopy(ctx)
		d.room.free()
	}()
	for tries := 0; ; tries++ {
		err := d.perform(ctx, a)
		if err == nil && d.isDelivered() {
			d.r.dropKept(d.item.GetKey())
		}
		if err == nil || ctx.Err() != nil || errors.Is(err, errDraining) || errors.Is(err, errEnded) {
			return
		}
		d.r.note(d.name(), err)
		d.r.noteUndelivered(d, err.Error())
		d.log().Warn("item not delivered", "error", err)
		if !d.retriesInLane(err) {
			break
		}
		if !d.r.sleep(ctx, outageDelay(tries)) {
			return
		}
		if a = actionFor(d.currentFate(), d.item.GetKept(), d.pushed); a == nothing {
			return
		}
	}
	if d.pushed {
		// Without an answer, the broker would hold the message back.
		_ = d.verdict(ctx, adapterpb.Verdict_VERDICT_RETRY)
	}
}

// retriesInLane reports whether the next item of the lane must wait until this item has been
// tried again.
func (d *delivery) retriesInLane(err error) bool {
	state := d.currentFate().GetState()
	return d.r.loc.Ordered && state != pb.Fate_DELIVERED && state != pb.Fate_DISCARDED &&
		!errors.Is(err, errGone) && !errors.Is(err, ErrInterrupted)
}

func (d *delivery) perform(ctx context.Context, a action) error {
	switch a {
	case deliverNew, deliverRest:
		return d.transfer(ctx)
	case settleItem:
		return d.settle(ctx)
	case refuseItem:
		return d.verdict(ctx, adapterpb.Verdict_VERDICT_SUSPENDED)
	case confirmItem:
		return d.verdict(ctx, adapterpb.Verdict_VERDICT_DELIVERED)
	}
	return nil
}

// transfer reads the item, commits the message ID and ports, sends the message to every port that
// lacks it, and settles the item.
func (d *delivery) transfer(ctx context.Context) error {
	d.at(StepOffered)
	if f := d.currentFate(); f.GetUnclear() {
		return d.suspendFor(ctx, unclearSource)
	}
	if d.m == nil {
		d.tellTakenAgain()
		if err := d.read(ctx); err != nil {
			return err
		}
		d.at(StepTaken)
	}
	if d.currentFate() == nil {
		if key, alike := d.r.deliveredAs(d.item, contentHash(d.m)); alike {
			return d.suspendFor(ctx, "the item was delivered before, under the key "+key+": perhaps a mailbox was restored, or files were touched; resume sends the message again, discard does not")
		}
	}
	if len(d.currentFate().GetPending()) == 0 {
		if err := d.route(ctx); err != nil {
			return err
		}
	}
	d.reportArrival()
	d.at(StepIntended)
	if err := d.sendToPorts(ctx, d.m); err != nil {
		if s := (*suspension)(nil); errors.As(err, &s) {
			return d.suspend(ctx, d.suspensionOf(ctx, s.reason))
		}
		return err
	}
	d.at(StepDelivered)
	return d.settle(ctx)
}

// route determines the message's ports and commits them with the message ID, before anything is
// sent.
func (d *delivery) route(ctx context.Context) error {
	ports, err := d.r.portsOf(d.m)
	d.at(StepRouted)
	switch {
	case err != nil:
		return d.suspendFor(ctx, "the message cannot be routed: "+err.Error())
	case len(ports) == 0:
		return d.suspendFor(ctx, "no route matches it")
	}
	d.tellRouted(ports)
	d.routed = true
	return d.intend(ctx, ports)
}

// portsOf returns the ports for a message according to today's deployment.
func (r *receiver) portsOf(m *Message) ([]string, error) {
	if r.loc.Route != nil {
		return r.loc.Route(m.GetContext())
	}
	return r.loc.Ports, nil
}

func (d *delivery) tellRouted(ports []string) {
	for _, port := range ports {
		d.addEvent(Event{Kind: "routed", Port: port})
	}
}

// suspension is the error of a port that has given up a message. final means that the backup port
// must not receive the message either; tooLarge that the port's claim check applies.
type suspension struct {
	port, reason    string
	final, tooLarge bool
}

func (s *suspension) Error() string { return s.reason }

// sendToPorts sends the message to all ports that lack it, concurrently. It returns nil when all
// ports have it.
func (d *delivery) sendToPorts(ctx context.Context, m *Message) error {
	ports := slices.Clone(d.currentFate().GetPending())
	errs := make([]error, len(ports))
	if len(ports) == 1 {
		errs[0] = d.sendToPort(ctx, ports[0], m)
	} else {
		var wg sync.WaitGroup
		for i, port := range ports {
			wg.Go(func() { errs[i] = d.sendToPort(ctx, port, m) })
		}
		wg.Wait()
	}
	if d.currentFate().GetState() == pb.Fate_DELIVERED {
		return nil
	}
	d.markInDoubt()
	return cmp.Or(sendError(errs), errEnded)
}

// sendError returns an error that ends the delivery for now, if there is one. Otherwise all failed
// ports have given up, and the result is their suspensions.
func sendError(errs []error) error {
	for _, err := range errs {
		if s := (*suspension)(nil); err != nil && !errors.As(err, &s) {
			return err
		}
	}
	return errors.Join(errs...)
}

// ask sends a request to the source's handler and waits for the answer.
func (d *delivery) ask(ctx context.Context, m *adapterpb.ToAdapter) (*adapterpb.FromAdapter, error) {
	for len(d.replies) > 0 {
		<-d.replies // a late answer to an earlier delivery of the item
	}
	if err := d.link.Send(ctx, m); err != nil {
		return nil, fmt.Errorf("source's handler: %w: %w", ErrInterrupted, err)
	}
	return d.answer(ctx)
}

func (d *delivery) answer(ctx context.Context) (*adapterpb.FromAdapter, error) {
	limit := time.NewTimer(answerLimit)
	defer limit.Stop()
	select {
	case reply := <-d.replies:
		return reply, nil
	case <-d.link.Done():
		return d.lastAnswer(fmt.Errorf("source's handler ended: %w", ErrInterrupted))
	case <-limit.C:
		return nil, fmt.Errorf("source's handler has not answered for %v: %w", answerLimit, ErrInterrupted)
	case <-ctx.Done():
		return d.lastAnswer(ctx.Err())
	}
}

// lastAnswerLimit bounds the wait for a handler that still runs when the exchange ends.
const lastAnswerLimit = time.Second

// lastAnswer returns an answer that arrived although the wait for it ended with err: the answer may
// contain the only copy of an item that its source gives once. Handlers end before their
// exchange, so there is rarely anything to wait for.
func (d *delivery) lastAnswer(err error) (*adapterpb.FromAdapter, error) {
	limit := time.NewTimer(lastAnswerLimit)
	defer limit.Stop()
	select {
	case reply := <-d.replies:
		return reply, nil
	case <-d.link.Done():
	case <-limit.C:
	}
	select {
	case reply := <-d.replies:
		return reply, nil
	default:
		return nil, err
	}
}

// name returns the name by which users know the item.
func (d *delivery) name() string { return nameOf(d.item) }

func nameOf(item *adapterpb.Item) string {
	for _, last := range []string{"name", "attachment", "message_id"} {
		if v, ok := itemcontext.Find(item.GetContext(), last); ok {
			return v
		}
	}
	return item.GetKey()
}

func (d *delivery) log() *slog.Logger {
	return d.r.log.With("item", d.name(), "message", d.id)
}
