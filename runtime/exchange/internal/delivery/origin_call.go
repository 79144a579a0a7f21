package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A call is a message whose parts are a port's response, the request as it was before that port's steps, and
// the request's attachments. It takes the port's response steps and routes in place of the location's.

// call answers the sender of a call's chain. It is also the origin of a detached call.
type call struct {
	storedItem
	responses *responses
	// replied means that the result of the steps has gone to the sender of a request.
	replied bool
}

func isCall(c items.Candidate) bool {
	return c.IsResponse() && c.Item.GetContext()[itemcontext.ResponseCall] != ""
}

// forCall returns a copy of the location's configuration, which belongs to one call's delivery.
func (c Config) forCall(item *adapterpb.Item) *Config {
	c.FailedTo = "" // that port could get only one of the two parts
	c.SkipBadParts = false
	c.Claims = Claims{}
	c.Router = NewRouter(nil, func(properties map[string]string) ([]string, error) {
		policy, err := c.calledPort(item)
		if policy.ResponseRoute == nil {
			return policy.ResponseTo, err
		}
		return policy.ResponseRoute(properties)
	})
	policy, _ := c.calledPort(item) // processCall reports the error
	c.useResponseSteps(policy)
	return &c
}

func (c *Config) useResponseSteps(policy ports.Policy) {
	c.Steps = policy.ResponseSteps
	c.StepsID = policy.ResponseStepsID
}

// calledPort returns the current policy of the port that has responded.
func (c *Config) calledPort(item *adapterpb.Item) (ports.Policy, error) {
	name := item.GetContext()[itemcontext.ResponsePort]
	port := c.Ports.Get(cmp.Or(c.Ports.RenamedTo(nil, c.Observers.Location, name), name))
	if port == nil {
		return ports.Policy{}, fmt.Errorf("send port %q, which gave this response, is no longer deployed; deploy it again and resume the message, or discard it", name)
	}
	return *port.Policy(), nil
}

// splitCall separates a call's response from its request.
func splitCall(m *Message) (response *Message, request *adapterpb.Part) {
	if len(m.GetParts()) < 2 {
		return m, nil
	}
	response = ports.ShallowCopy(m)
	response.Parts = slices.Concat(m.GetParts()[:1], m.GetParts()[2:])
	return response, m.GetParts()[1]
}

// processCall is process with the port's response steps. A deployment that changes them does not
// restart the location, so they are looked up for every try.
func (d *Delivery) processCall(ctx context.Context, o *call) error {
	d.runner.isOutdated = func() bool {
		policy, _ := d.cfg.calledPort(d.recorder.item)
		return policy.ResponseSteps != d.cfg.Steps
	}
	for {
		policy, err := d.cfg.calledPort(d.recorder.item)
		if err != nil {
			return d.suspendFor(ctx, because(reasons.ChainFailed, err.Error()))
		}
		d.cfg.useResponseSteps(policy)
		if err := d.runSteps(ctx); err == nil {
			return d.replyIfLast(ctx, o)
		} else if !errors.Is(err, errStepsChanged) {
			return err
		}
	}
}

// replyIfLast gives the result of a chain's last call to the sender.
func (d *Delivery) replyIfLast(ctx context.Context, o *call) error {
	s := d.responses.sender
	split := d.steps.parts != nil && d.steps.parts.count > 0
	switch {
	case s == nil:
		return nil
	case split:
		return d.suspendFor(ctx, because(reasons.ChainFailed, "the response steps have split the response, but the sender of the request needs one reply; change the steps and resume the message"))
	case !s.Last:
		return nil
	}
	m := d.steps.m // nil if a step has dropped it
	if err := d.responses.answerSender(ctx, lastAnswer{verdict: adapterpb.Verdict_VERDICT_DELIVERED, response: asResponse(m, d.recorder.item)}); err != nil {
		return err
	}
	o.replied = true
	if m == nil || len(d.fate.current().GetPending()) > 0 {
		return nil
	}
	if to, err := d.choice.portsOf(m); err == nil && len(to) == 0 {
		d.steps.m = nil
		d.steps.parts = noParts("")
	}
	return nil
}

// owesAnswer reports whether a sender depends on this call, and not on a later one.
func (o *call) owesAnswer() bool {
	return o.responses.sender != nil && !o.replied && !o.responses.hasPassedSenderOn()
}

func (o *call) Settle(ctx context.Context) error {
	if err := o.answerAtEnd(ctx); err != nil {
		return err
	}
	return o.storedItem.Settle(ctx)
}

// answerAtEnd answers the sender of a chain that ends before the reply_from port.
func (o *call) answerAtEnd(ctx context.Context) error {
	fate := o.fate.current()
	if o.owesAnswer() && !o.responses.sender.Last {
		a := lastAnswer{verdict: adapterpb.Verdict_VERDICT_REJECTED, response: o.responses.reply.Load()}
		switch failures := fate.GetFailures(); {
		case fate.GetState() == pb.Fate_DISCARDED:
			a.reason = reasonDiscarded
		case len(failures) > 0:
			a.reason = "the request has failed, and went to a failed_to port: " + failures[0].GetReason()
		default:
			a = lastAnswer{verdict: adapterpb.Verdict_VERDICT_DELIVERED}
		}
		return o.responses.answerSender(ctx, a)
	}
	return nil
}

func (o *call) Reject(ctx context.Context, r rejection) error {
	if err := o.storedItem.Reject(ctx, r); err != nil || !o.owesAnswer() {
		return err
	}
	a := lastAnswer{verdict: adapterpb.Verdict_VERDICT_REJECTED, reason: r.Reason, response: o.responses.reply.Load()}
	mayHaveSucceeded := o.responses.sender.Last || items.IsInDoubt(o.fate.current())
	if mayHaveSucceeded && a.response == nil {
		a.verdict = adapterpb.Verdict_VERDICT_SUSPENDED
	}
	return o.responses.answerSender(ctx, a)
}
