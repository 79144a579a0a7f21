package view

import (
	"cmp"
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Causes implements api.CauseLister.
func (v *View) Causes(ctx context.Context, f api.MessageFilter) (*apitypes.CauseList, error) {
	f.State = api.MessageSuspended
	f.Limit = api.MaxMessages
	f.History = false
	matcher, err := f.Matcher()
	if err != nil {
		return nil, err
	}
	if matcher.Filter.History { // a text can be in a message's history
		list, err := v.Messages(ctx, f)
		if err != nil {
			return nil, err
		}
		return apitypes.CausesOf(list), nil
	}
	// Messages would also read each message's receipts, which takes most of its time.
	s := &selection{matcher: matcher}
	if err := v.items().selectFromLedger(ctx, s, nil); err != nil {
		return nil, err
	}
	s.cut()
	return apitypes.CausesOf(&api.MessageList{Messages: s.found, Truncated: s.more}), nil
}

// causeOf returns a suspension's Message.Cause. It ignores the text, which often has the message's name.
// entry is the name of the location, or its pattern if it is repeated.
func causeOf(why reasons.Reason, entry string) string {
	code := cmp.Or(why.Code, reasons.Other)
	switch {
	case why.Subject == "":
		return code + ":" + entry
	case code == reasons.StepFailed: // the steps of two locations can have one name
		return code + ":" + entry + ":" + why.Subject
	}
	return code + ":" + why.Subject
}
