package view

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/eventtext"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// CopyPrefix precedes the copy's ID in the steps and the event of a resend, in every version.
const CopyPrefix = eventtext.CopyPrefix

// Resend is an earlier resend of a message.
type Resend struct {
	// Copy is the new message's ID.
	Copy string
	At   time.Time
	// Confirmed is false if the resend was interrupted, or is in progress.
	Confirmed bool
}

func isResendStep(kind string) bool { return kind == tracking.Resent || kind == tracking.ResendStarted }

// Resends returns the resends of a message, oldest first. It fails unless every live node responds.
func (v *View) Resends(ctx context.Context, id string) ([]Resend, error) {
	page, err := v.histories(ctx, &peerpb.HistoryRequest{Message: id})
	if err != nil {
		return nil, err
	}
	if err := page.unavailable(); err != nil {
		return nil, api.Unavailable("cannot check for earlier resends: %v", err)
	}
	// A failed node loses the end of its history, but the ledger still has the latest events.
	var steps []tracking.Entry
	v.cfg.Ledger.View(func(s *pb.State) { steps = resendEvents(s, id) })
	for _, r := range page.Records {
		steps = append(steps, r.Steps...)
	}
	return resendsIn(steps), nil
}

// resendEvents returns the ledger's events about resends of a message, as steps.
func resendEvents(s *pb.State, id string) (steps []tracking.Entry) {
	for _, e := range s.GetItemEvents() {
		if e.GetKind() != ledger.NoteResent {
			continue
		}
		if subject := eventtext.SubjectOf(e); strings.HasPrefix(subject.GetMessage(), id) {
			steps = append(steps, tracking.Entry{At: time.UnixMilli(e.GetAtMs()), Kind: tracking.Resent, Facts: tracking.Facts{Copy: subject.GetCopy()}})
		}
	}
	return steps
}

// resendsIn returns one Resend for each copy that the steps name.
func resendsIn(steps []tracking.Entry) (all []Resend) {
	slices.SortStableFunc(steps, func(a, b tracking.Entry) int { return a.At.Compare(b.At) })
	for _, step := range steps {
		if !isResendStep(step.Kind) {
			continue
		}
		id := cmp.Or(step.Copy, eventtext.CopyOf(step.Text))
		confirmed := step.Kind == tracking.Resent
		if i := slices.IndexFunc(all, func(r Resend) bool { return r.Copy == id }); i < 0 {
			all = append(all, Resend{Copy: id, At: step.At, Confirmed: confirmed})
		} else if confirmed {
			all[i].Confirmed = true
		}
	}
	return all
}

// EachInHistory is like EachMessage, but emits only the messages that have a history, each with its steps.
func (v *View) EachInHistory(ctx context.Context, f api.MessageFilter, emit func(*api.Message) error) error {
	matcher, err := f.Matcher()
	if err != nil {
		return err
	}
	e := export{v: v, matcher: matcher, emit: emit, seen: map[string]bool{}}
	return e.fromHistory(ctx)
}
