package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A request is an item whose sender waits for an answer, and whose source has no copy of it. The
// sender is told of success only when every port has the message, or when a shared store has it.
// Until then the sender is responsible for it, like a broker. So a request that fails before any
// port may have it is forgotten, and the sender is told. Once a port may have it, its content is
// kept and its delivery continues, even if the sender has left.

// errSenderLeft halts the delivery of a request whose sender no longer waits.
var errSenderLeft = errors.New("the request was not delivered within its timeout, or its sender has disconnected")

const reasonDiscarded = "an operator has discarded the message; to send it again, use a new key"

const reasonKeyOnly = "a request with the same key counted as a repeat of this message, although its content may differ; " +
	"if it was a new message, have it sent with a new key, and have the adapter set Request.Content or Fingerprint"

// request is a request that continues without its sender. A repeat may be waiting for its answer.
type request struct {
	wholeItem
	responses   *responses
	activity    *activity
	storesFirst bool
	answered    bool
	// partial means that the request was forgotten although a port may have it.
	partial bool
}

func (o *request) Describe(i *pb.Intend, m *Message) {
	r := o.recorder.item.GetRequest()
	i.Request = &pb.RequestKey{Fingerprint: r.GetFingerprint(), RememberMs: r.GetRememberMs()}
	if items.LacksFingerprint(o.recorder.item) && o.fate.current() == nil {
		i.Content = o.reader.hash // for checkContent
	}
	o.wholeItem.Describe(i, m)
}

func (o *request) Settle(ctx context.Context) error {
	o.answer(ctx, adapterpb.Verdict_VERDICT_DELIVERED, o.fate.current().GetReason())
	return o.wholeItem.Settle(ctx)
}

// answer tells the sender the outcome, once, if it is still waiting.
func (o *request) answer(ctx context.Context, v adapterpb.Verdict, reason string) {
	if o.answered {
		return
	}
	r := o.recorder.item.GetRequest()
	fate := o.fate.current()
	a := &adapterpb.Answer{MessageId: o.recorder.id, Fingerprint: r.GetFingerprint()}
	if why := o.failure(v, fate); why != "" {
		v = adapterpb.Verdict_VERDICT_REJECTED
		reason = why
	}
	if v == adapterpb.Verdict_VERDICT_DELIVERED && isChained(fate) {
		o.responses.awaitChain()
		o.answered = true
		return
	}
	rejected := v == adapterpb.Verdict_VERDICT_REJECTED
	declined := o.responses.declined.Load() != nil
	refused := rejected && !o.responses.hasAccepted(fate)
	negative := refused || declined
	if v == adapterpb.Verdict_VERDICT_DELIVERED || negative {
		a.Response = o.responses.forSender(ctx)
	}
	a.Partial = (rejected || declined) && (o.partial || items.MayHaveEffect(fate))
	if v != adapterpb.Verdict_VERDICT_DELIVERED && !items.HasNegativeReply(fate) { // a repeat that is waiting meanwhile may still be delivered
		a.Serial = r.GetSerial()
	}
	o.session.Answer(ctx, v, reason, a)
	o.answered = true
}

// failure returns why a request that is finished or suspended is known to have failed, or "".
func (o *request) failure(v adapterpb.Verdict, fate *pb.Fate) string {
	key := fate.GetRequest()
	finished := v == adapterpb.Verdict_VERDICT_DELIVERED
	switch {
	case v == adapterpb.Verdict_VERDICT_RETRY:
	case o.storesFirst && !items.HasNegativeReply(fate): // the sender was told of success before any port had it
	case finished && o.responses.wasDiverted(fate):
		return "the request has failed before the reply_from port, and went to the location's failed_to port: " + locationFailure(fate).GetReason()
	case key.GetReply().GetNegative(), finished && o.responses.hasFailed(fate):
		return "the request has failed at the reply_from port; to send it again, use a new key"
	case finished && key.GetDiscarded():
		return reasonDiscarded
	case fate.GetState() != pb.Fate_SUSPENDED, items.AwaitsContent(fate), len(items.MissingResponses(fate)) > 0:
	case key.GetRefused(), o.activity.refused.Load(), !items.IsInDoubt(fate):
		return fate.GetReason()
	}
	return ""
}

// RepeatRefusal gives a repeat the request's negative reply, while another delivery serves its other ports.
func RepeatRefusal(ctx context.Context, cfg *Config, job items.Job, session *sources.Session) {
	job.Kind = items.Accepted
	New(cfg, job, session).origin.(*request).answer(ctx, adapterpb.Verdict_VERDICT_REJECTED, "")
}

// CheckRepeat examines a request that would count as a repeat of the accepted message id. It returns nil
// if the request may be confirmed.
func CheckRepeat(ctx context.Context, cfg *Config, job items.Job, id string, session *sources.Session) error {
	job.Kind = items.Accepted
	d := New(cfg, job, session)
	defer func() { d.reader.room.Free() }()
	d.recorder.id = id
	if !job.Item.GetRequest().GetAmbiguous() {
		return d.origin.(*request).checkContent(ctx)
	}
	return d.fate.report(ctx, "delivery-inferred", "", "an identical request counted as a repeat of this message, and was not delivered; "+
		"if it was a new message, resend this one")
}

// checkContent compares a request that has no fingerprint with the first one under its key. It answers
// the request, and returns errEnded, unless that counts as a repeat.
func (o *request) checkContent(ctx context.Context) error {
	r := o.recorder.item.GetRequest()
	first := o.fate.current().GetContent()
	if o.fate.current() == nil {
		stored, _ := o.copy.find(ctx) // without it, the content is unknown
		first = items.ContentHash(stored.GetParts())
	}
	if first == 0 && r.GetKeyOnly() {
		return o.fate.report(ctx, "delivery-inferred", "", reasonKeyOnly)
	}
	if first == 0 {
		return nil
	}
	switch differs, err := o.differsFrom(ctx, first); {
	case err != nil:
		o.refuseUnseen(ctx, r.GetFingerprint(), err.Error())
	case differs:
		o.conflict(ctx, ^r.GetFingerprint())
	default:
		return nil
	}
	return errEnded
}

// conflict tells the sender that the key belongs to a request with another fingerprint.
func (o *request) conflict(ctx context.Context, first uint64) {
	o.recorder.to.RecordConflict(o.recorder.key(), o.recorder.id)
	o.refuseUnseen(ctx, first, "")
}

// refuseUnseen answers only this offer, which has had no effect.
func (o *request) refuseUnseen(ctx context.Context, fingerprint uint64, reason string) {
	a := &adapterpb.Answer{Fingerprint: fingerprint, Serial: o.recorder.item.GetRequest().GetSerial()}
	o.session.Answer(ctx, adapterpb.Verdict_VERDICT_RETRY, reason, a)
	o.answered = true
}

// StoreRequest writes a new request to the shared store, which queues it. It then calls finished, and
// answers the sender.
func StoreRequest(ctx context.Context, cfg *Config, c items.Candidate, session *sources.Session, finished func()) {
	c.Kind = items.Accepted
	d := New(cfg, items.Job{Candidate: c}, session)
	defer func() { d.reader.room.Free() }()
	o := d.origin.(*request)
	d.recorder.identify()
	content, _, err := o.Read(ctx, nil)
	if err == nil {
		err = cfg.Store.Add(ctx, kept.Copy{Record: cfg.Store.Record, Message: d.recorder.id, Item: c.Item, Content: content})
	}
	mayBeStored := cfg.Store.Has(c.Key()) // before a repeat can store it
	finished()
	switch {
	case err == nil:
		o.answer(ctx, adapterpb.Verdict_VERDICT_DELIVERED, "")
	case content == nil:
		o.answer(ctx, adapterpb.Verdict_VERDICT_RETRY, err.Error())
	case !mayBeStored:
		cfg.Observers.Status.SetError(err)
		m := d.reader.message(content)
		d.recorder.describeRows(m, nil)
		d.recorder.recordReceived(m, "")
		d.recorder.queueDecision(nil, &tracking.Decision{End: apitypes.OutcomeDiscarded})
		d.fate.flushRows(ctx)
		o.recordRefusal(nil, err.Error())
		o.answer(ctx, adapterpb.Verdict_VERDICT_RETRY, err.Error())
	default: // the store may have it although it has not said so
		cfg.Observers.Status.SetError(err)
		o.answer(ctx, adapterpb.Verdict_VERDICT_SUSPENDED, err.Error())
	}
}

// awaitedRequest is a request whose sender has not been answered.
type awaitedRequest struct {
	request
	job      *items.Job
	halt     *halt
	deadline time.Time
	timer    *time.Timer // halts the delivery at the deadline
}

func newAwaitedRequest(r request, h *halt, job *items.Job) *awaitedRequest {
	deadline := job.Deadline
	o := &awaitedRequest{request: r, job: job, halt: h, deadline: deadline, timer: time.AfterFunc(time.Until(deadline), func() { h.signal(errSenderLeft) })}
	var once sync.Once // a port and its backup may both reply
	r.responses.relay = func(ctx context.Context) {
		once.Do(func() { o.answer(ctx, adapterpb.Verdict_VERDICT_REJECTED, "") })
	}
	return o
}

func (o *awaitedRequest) Begin(ctx context.Context, a items.Action) (items.Action, error) {
	if a != items.DeferItem && o.replaceRefused(ctx) {
		a = items.DeliverNew
	}
	r := o.recorder.item.GetRequest()
	fate := o.fate.current()
	repeated := fate != nil && a != items.DeferItem && fate.GetRequest().GetFingerprint() == r.GetFingerprint()
	if repeated && items.LacksFingerprint(o.recorder.item) && o.reader.hash == 0 {
		if err := o.checkContent(ctx); err != nil {
			return items.NoAction, err
		}
	}
	switch first := fate.GetRequest().GetFingerprint(); {
	case fate != nil && first != r.GetFingerprint(): // the key belongs to another request
		o.conflict(ctx, first)
		return items.NoAction, errEnded
	case a == items.RefuseItem:
		o.answer(ctx, adapterpb.Verdict_VERDICT_SUSPENDED, fate.GetReason())
	case a == items.ConfirmItem:
		o.answer(ctx, adapterpb.Verdict_VERDICT_DELIVERED, fate.GetReason())
	case a == items.DeferItem:
		o.answer(ctx, adapterpb.Verdict_VERDICT_RETRY, "the request's key is just expiring")
	case a != items.SettleItem && !time.Now().Before(o.deadline): // it has waited in its lane for too long
		return items.NoAction, errSenderLeft
	case fate == nil && !o.responses.dropEarlierReply():
		return items.NoAction, errors.New("cannot delete the stored response of an earlier request with this key; check the queue servers")
	default:
		return a, nil
	}
	return items.NoAction, nil
}

// replaceRefused forgets a refused request that this one corrects, and reports whether it did.
func (o *awaitedRequest) replaceRefused(ctx context.Context) bool {
	fate := o.fate.current()
	if !items.IsCorrectable(fate) || fate.GetRequest().GetFingerprint() == o.recorder.item.GetRequest().GetFingerprint() {
		return false
	}
	return o.fate.startOver(ctx) == nil
}

func (o *awaitedRequest) Reject(ctx context.Context, r rejection) error {
	if o.canRefuse() {
		v := adapterpb.Verdict_VERDICT_REJECTED
		if o.responses.unavailable.Load() {
			v = adapterpb.Verdict_VERDICT_RETRY
		}
		return cmp.Or(o.refuse(ctx, v, r.Reason), errEnded)
	}
	o.copy.markOnly() // an operator can resume it only with its content
	o.copy.saveIfOnly(ctx)
	if err := o.wholeItem.Reject(ctx, r); err != nil {
		return err
	}
	o.answer(ctx, adapterpb.Verdict_VERDICT_SUSPENDED, o.fate.current().GetReason())
	return nil
}

// canRefuse reports whether the request can be left to its sender, as if it had never come.
func (o *awaitedRequest) canRefuse() bool {
	return !o.fate.isDelivered() && !items.IsPartlySent(o.fate.current()) && !o.copy.store.Has(o.recorder.key())
}

// refuse forgets a request that no port has, and tells its sender.
func (o *awaitedRequest) refuse(ctx context.Context, v adapterpb.Verdict, reason string) error {
	was := o.fate.current()
	if err := o.fate.commitAbandoned(ctx, apitypes.OutcomeDiscarded); err != nil {
		return fmt.Errorf("forget the refused request: %w", err)
	}
	o.recordRefusal(was, reason)
	o.answer(ctx, v, reason)
	return nil
}

func (o *request) recordRefusal(was *pb.Fate, reason string) {
	o.recorder.log().Info("request refused", "reason", reason)
	o.recorder.countFailed()
	o.fate.recordAbandoned("discarded", "the sender was told that the request failed: "+reason, was, apitypes.OutcomeDiscarded)
}

// End answers a sender that is still waiting, and makes sure that the content of an unfinished
// message is kept.
func (o *awaitedRequest) End(ctx context.Context, err error) {
	o.timer.Stop()
	if declined := o.responses.declined.Load(); declined != nil && o.needsAnswer(ctx) {
		o.decline(ctx, (*declined).Error())
		return
	}
	reason := cmp.Or(o.halt.err(), err, errEnded).Error()
	interrupted := errors.Is(o.halt.err(), errSenderLeft) || errors.Is(o.halt.err(), errParked)
	if pending := o.fate.current().GetPending(); len(pending) > 0 && interrupted {
		reason += "; it was waiting for send port " + strings.Join(pending, ", ")
	}
	if o.needsAnswer(ctx) && o.canRefuse() {
		_ = o.refuse(ctx, adapterpb.Verdict_VERDICT_RETRY, reason) // the janitor forgets it otherwise
	}
	fate := o.fate.current()
	unfinished := fate != nil && !o.fate.isDelivered()
	if unfinished && items.IsPartlySent(fate) {
		o.copy.markOnly()
	}
	if o.needsAnswer(ctx) {
		o.answer(ctx, adapterpb.Verdict_VERDICT_SUSPENDED, reason)
	}
}

func (o *awaitedRequest) needsAnswer(ctx context.Context) bool {
	return !o.answered && ctx.Err() == nil
}

// decline passes on a temporary answer. The content is not stored, so only a repeat can continue the
// delivery. The fate stays if that repeat must skip a port.
func (o *awaitedRequest) decline(ctx context.Context, reason string) {
	o.partial = !o.canRefuse()
	if !o.partial || !o.responses.hasKey() {
		_ = o.refuse(ctx, adapterpb.Verdict_VERDICT_RETRY, reason) // the janitor finds the fate otherwise
	}
	o.answer(ctx, adapterpb.Verdict_VERDICT_RETRY, reason)
}
