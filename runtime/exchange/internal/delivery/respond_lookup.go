package delivery

import (
	"cmp"
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/settling"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A lookup whose stored answer is unavailable is asked again. Once a port may have the result, the others
// must get the same one, so the new answer takes the stored one's place only if their hashes match.

// lostAnswer makes a branch repeat its lookup. why says what has happened to the stored answer.
type lostAnswer struct{ why string }

func (e *lostAnswer) Error() string { return e.why }

// isLookup reports whether the port may be asked again for a response that it has given.
func (o *result) isLookup() bool {
	f := o.sends
	renamed := f.ports.RenamedTo(f.fate.current(), f.recorder.to.Location, o.send.port)
	policy := f.ports.Policy(cmp.Or(renamed, o.send.port))
	readOnly := o.lookupHash != 0 || o.isUnhashedLookup()
	if !readOnly && policy.OnlyReads != nil { // release 0.7.0 recorded a lookup like a call
		readOnly = policy.OnlyReads()
	}
	return settling.IsLookup(readOnly, policy.ResponseSteps != nil, policy.SuspendInDoubt)
}

// isUnhashedLookup recognizes a lookup of release 0.6.0, which never marked its port as ANSWERED.
func (o *result) isUnhashedLookup() bool { return o.state == pb.Progress_UNSENT && o.hash == 0 }

// repeatLookup makes a send ask for a lost answer. It records no progress, so that the port stays ANSWERED.
func (s *portSend) repeatLookup(lost *lostAnswer) {
	s.lostAnswer = lost
	s.tracked = false
	s.doubt = doubt{}
}

// answerHash leaves out the request, in which a step may have put the current time.
func (o *result) answerHash() uint64 { return items.ContentHash(o.response.Content.GetParts()[:1]) }

// hasChanged reports whether a new answer differs from the recorded one.
func (o *result) hasChanged() bool {
	if o.lookupHash != 0 {
		return o.lookupHash != o.answerHash()
	}
	return o.hash != 0 && o.hash != items.ContentHash(o.response.Content.GetParts())
}

// continueWithNewAnswer delivers the rest of a result whose lookup has just been repeated.
func (f *fanOut) continueWithNewAnswer(ctx context.Context, s *portSend) error {
	if s.state == dropped {
		return f.suspendLost(s.port, "its steps now drop the message, and "+s.lostAnswer.why)
	}
	response, err := f.responses.handleResponse(ctx, s)
	if err != nil {
		return err
	}
	if response == nil { // a deployment has just removed the port's chain
		return f.suspendLost(s.port, s.lostAnswer.why)
	}
	o := f.newResult(s, response)
	changed := o.hasChanged()
	if changed && items.IsPartlySent(o.fate) {
		return f.suspendLost(s.port, "the lookup now gives a different answer, and "+s.lostAnswer.why)
	}
	unverified := o.hash == 0 && items.IsPartlySent(o.fate)
	if err := o.keep(ctx); err != nil {
		return err
	}
	f.responses.recordResponse(s.port)
	d := f.resultDelivery(o)
	d.repeated = changed || unverified
	if unverified {
		d.unverifiedLookup = s.port
	}
	return f.endChain(ctx, d, o, d.transfer(ctx))
}

// reportChangedResult compares the results of two answers, because the first has no hash. It does not
// suspend the message, since steps can give different results for the same answer.
func (d *Delivery) reportChangedResult(ctx context.Context) error {
	was := d.fate.current().GetOutput()
	if d.unverifiedLookup == "" || was == nil || d.steps.m == nil {
		return nil
	}
	if sameOutput(was, outputOf(d.steps.m)) {
		return nil
	}
	const text = "the lookup was repeated because release 0.6.0 did not store its response; the remaining ports get a different result"
	return d.fate.parent.report(ctx, "response-lost", d.unverifiedLookup, text)
}
