package ledger

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// In this file, a redirect is an operator's resume of a suspended item to a port of their choice.

// versionOfOriginals is the first version in which a redirect sends the original of a message on
// which a location's step has failed.
const versionOfOriginals = 6

// applyRedirect completes next, the result of resuming a fate to a port. If a step had failed, the
// port acts as the location's failed_to port.
func applyRedirect(next, was *pb.Fate, port string) {
	changeDetails(next, func(d *pb.FateDetails) {
		parts := was.GetParts()
		if d.BeforeRedirect == nil {
			d.BeforeRedirect = &pb.BeforeRedirect{Pending: was.Pending, Waived: was.GetWaived(), CatchingUp: parts.GetCatchingUp()}
		}
		if why := was.Suspension(); why.Code == reasons.StepFailed {
			d.BeforeRedirect.StepFailed = true
			d.Failures = slices.DeleteFunc(d.Failures, func(f *pb.MessageFailure) bool { return f.From == "" || f.Port == port })
			d.Failures = append(d.Failures, &pb.MessageFailure{Port: port, Step: why.Subject, Reason: strings.TrimPrefix(was.Reason, why.Subject+": ")})
		}
		for i, p := range parts.GetOpen() {
			if p.GetFate().Suspension().Code == reasons.StepFailed {
				d.BeforeRedirect.StepFailed = true
				applyRedirect(d.Parts.Open[i].Fate, p.Fate, port)
			}
		}
	})
}

// withoutRedirect prepares a fate for a resume without a port. It ends a redirect that bypassed a
// failed step, so that the steps run again, unless the redirect's port may have the message. Other
// redirects remain, because the operator has ruled out the regular ports.
func withoutRedirect(was *pb.Fate) *pb.Fate {
	d := was.Details()
	before := d.GetBeforeRedirect()
	if !before.GetStepFailed() || was.State == pb.Fate_DELIVERED {
		return was
	}
	mayHaveMessage := func(port string) bool {
		return was.FailureAt(port) != nil && !was.ProgressAt(port).IsUnsent()
	}
	if slices.ContainsFunc(was.Pending, mayHaveMessage) {
		return was
	}
	next := clone(was)
	next.Pending = without(before.Pending, was.Delivered...)
	d.Waived = before.Waived
	d.BeforeRedirect = nil
	d.Failures = slices.DeleteFunc(d.Failures, func(f *pb.MessageFailure) bool { return f.From == "" })
	if d.Parts != nil {
		d.Parts.CatchingUp = before.CatchingUp
		for _, p := range d.Parts.Open {
			p.Fate = withoutRedirect(p.Fate)
		}
	}
	next.SetDetails(d)
	return next
}
