package web

import (
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// shownCauses is the maximum number of causes above a list of messages.
const shownCauses = 10

// causesView groups all suspended messages that match a search, including those on other pages.
type causesView struct {
	Rows []causeRow
	// More counts the causes that are not shown.
	More, Messages int
	Truncated      bool
	Actions        []action
}

type causeRow struct {
	apitypes.Cause

	Href    string
	Actions []action
}

func (r *request) causes(f api.MessageFilter) (v causesView) {
	f.History = false
	list := extra(r, func(b api.CauseLister, ctx context.Context) (*apitypes.CauseList, error) { return b.Causes(ctx, f) })
	if list == nil {
		return v
	}
	v.Truncated = list.Truncated
	v.More = max(0, len(list.Causes)-shownCauses)
	for i, c := range list.Causes {
		v.Messages += c.Messages
		if i < shownCauses {
			one := f
			one.Cause = c.ID
			href := r.link("application", f.Application, "cause", c.ID, "state", api.MessageSuspended, "page", "")
			v.Rows = append(v.Rows, causeRow{c, href, r.resumeActions("Resume ", one, c)})
		}
	}
	if len(list.Causes) > 1 {
		v.Actions = r.resumeActions("Resume all ", f, list.Causes...)
	}
	return v
}

// resumeActions returns the button that resumes the causes' messages, if the user may resume all of them.
func (r *request) resumeActions(label string, f api.MessageFilter, causes ...apitypes.Cause) []action {
	count, overtaken, inDoubt := 0, 0, 0
	mixed := len(causes) > 1
	for _, c := range causes {
		if slices.ContainsFunc(c.Locations, func(name string) bool { return !r.mayOperateLocation(name) }) {
			return nil
		}
		count += c.Resumable
		overtaken += c.Overtaken
		mixed = mixed || c.DistinctReasons > 1
		if c.Code == reasons.InDoubt {
			inDoubt += c.Resumable
		}
	}
	if count == 0 {
		return nil
	}
	question := "Resume " + humanize.Plural(count, "message") + "?"
	if mixed && count > 1 {
		question += " Their errors differ, and all of them will be retried. To resume only some, select them in the list."
	}
	if overtaken > 0 {
		question += " " + number(overtaken) + " may overwrite a newer version of the same record."
	}
	if inDoubt > 0 {
		question += " " + number(inDoubt) + " may already have been delivered, and would be duplicated."
	}
	return []action{command(label+number(count), "resumeMessages").with(api.MessageCommand{Filter: &f}).asking("%s", question)}
}

// Explains reports whether the only cause says all that a message's row would.
func (v causesView) Explains(summary string) bool {
	return len(v.Rows) == 1 && v.Rows[0].DistinctReasons == 1 && summary == errtext.Readable(v.Rows[0].Reason)
}
