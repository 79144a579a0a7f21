package web

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/internal/lib/timetext"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// shownMessages is the maximum number of messages per page.
const shownMessages = 200

var errReversedPeriod = errors.New("the start of the period must be before its end")

// search holds the inputs and results of the message search form.
type search struct {
	Text, Sender, State, Outcome, Location, Port, Notice, Cause, Since, Until string
	// History includes finished messages. If the request does not say, the other inputs decide.
	History, historyGiven bool

	// Period is one of Periods. Since and Until take precedence.
	Period  string
	Periods []preset

	application string

	// Problem says what is wrong with the inputs. There are no results then.
	Problem string

	Causes   causesView
	Messages []api.Message
	States   []string
	Outcomes []string
	Notices  []string
	Pager    pager
	// Export is the URL of all matching messages as CSV.
	Export string
	// Truncated is true if more messages match than Pager counts.
	Truncated bool
	// Warnings name wrong inputs, and items that are not messages yet.
	Warnings []string
	Coverage *apitypes.Coverage
	// WithHistory is the address of the same search with History.
	WithHistory string
	// Selectable has the IDs of the messages on the page that the user may resume or discard.
	Selectable map[string]bool
	// Resend is the filter as JSON, if the user may resend its matches.
	Resend string
	// ResendPorts and RedirectPorts are the ports that the user can choose for these messages.
	ResendPorts, RedirectPorts []api.PortStatus
}

// timeIn parses a time, in the given zone by default. It returns the zero time for an empty string.
func timeIn(text string, zone *time.Location) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if t, ok := timetext.ParseIn(text, zone); ok {
		return t, nil
	}
	return time.Time{}, api.BadRequest("%q is not a valid time; use the form 2026-03-29T01:30", text)
}

// filter builds a filter from the form. Its inputs are literal text, not CEL.
func (s *search) filter(zone *time.Location) (f api.MessageFilter, err error) {
	f = api.MessageFilter{Application: s.application, Search: strings.TrimSpace(s.Text), State: s.State, Outcome: s.Outcome, Location: s.Location, Port: s.Port, Notice: s.Notice, Cause: s.Cause, History: s.History}
	if f.Since, err = timeIn(s.Since, zone); err != nil {
		return f, err
	}
	if f.Until, err = timeIn(s.Until, zone); err != nil {
		return f, err
	}
	if !f.Until.IsZero() && !f.Since.Before(f.Until) {
		return f, errReversedPeriod
	}
	if s.Period != "" {
		if f.Since, f.Until, err = boundsOf(s.Period, time.Now().In(zone)); err != nil {
			return f, err
		}
	}
	if s.Sender != "" {
		f.Where = fmt.Sprintf(`(location.contains(%[1]s) || context.exists(k, (k.endsWith(".from") || k == "mail.header.Reply-To") && context[k].contains(%[1]s)))`, quoted(s.Sender))
	}
	m, err := f.Matcher()
	if err != nil {
		return f, err
	}
	f = m.Filter
	onlyFinished := s.Outcome != "" || slices.Contains([]string{api.MessageSettled, apitypes.MessageNotSent, apitypes.MessageUnknown}, s.State)
	if s.historyGiven && !s.History && f.History && !onlyFinished { // the API's text search always includes them
		f.Where = cmp.Or(f.Where, "true") + ` && !(state in ["settled", "not-sent", "unknown"])`
	} else {
		s.History = f.History
	}
	return f, nil
}

// ReasonOf returns what a row says about a message: with a port filter, its outcome at that port.
func (s search) ReasonOf(m *api.Message, whole health.Reason) health.Reason {
	for _, p := range health.OfPorts(m) {
		if p.Port == s.Port && (p.Outcome != "" || p.Batch != "") {
			whole.Level = p.Level
			whole.State = p.Text
		}
	}
	return whole
}

// quoted returns text as a CEL string literal, which has the same syntax as in JSON.
func quoted(text string) string {
	data, _ := json.Marshal(text) // cannot fail for a string
	return string(data)
}

// hasFilter reports whether a query selects anything other than an application and a page.
func hasFilter(q url.Values) bool {
	for name := range q {
		if name != "application" && name != "page" {
			return true
		}
	}
	return false
}

func messagesPage(r *request) (string, any, error) {
	q := r.query
	s := search{
		Text: q.Get("text"), Sender: q.Get("sender"), State: q.Get("state"), Location: q.Get("location"), Port: q.Get("port"), Since: q.Get("since"), Until: q.Get("until"),
		application: r.application(), Periods: periods, Outcome: q.Get("outcome"), Outcomes: apitypes.Outcomes,
		History: slices.ContainsFunc(q["history"], func(v string) bool { return v != "" }), historyGiven: q.Has("history"),
		WithHistory: r.link("history", "1", "page", ""), States: api.MessageStates, Notice: q.Get("notice"), Notices: api.NoticeKinds,
		Cause: q.Get("cause"),
	}
	showsNewest := !hasFilter(q)
	s.History = s.History || showsNewest
	if s.Since == "" && s.Until == "" {
		s.Period = q.Get("period")
		s.History = s.History || s.Period != "" && !s.historyGiven
	}
	f, err := s.filter(r.zone)
	if errors.Is(err, errReversedPeriod) {
		s.Problem = err.Error()
		return "Messages", s, nil
	}
	if err != nil {
		return "", nil, err
	}
	f.Limit = 0
	onlySuspended := f.State == api.MessageSuspended && f.Outcome == "" && f.Notice == ""
	if onlySuspended || showsNewest && r.countSuspended() > 0 {
		s.Causes = r.causes(f)
	}
	s.Export = api.MessageExportURL(f)
	if f.History && !showsNewest {
		data, _ := json.Marshal(f) // cannot fail for parsed times
		s.Resend = string(data)
	}
	// Ask only for the messages up to this page, and one more to show that there is a next page.
	page, _ := strconv.Atoi(q.Get("page")) // an invalid number means the first page
	f.Limit = min((min(max(page, 0), api.MaxMessages)+1)*shownMessages+1, api.MaxMessages)
	list, err := r.backend.Messages(r.Context(), f)
	if err != nil {
		return "", nil, err
	}
	if f.History { // the limit keeps the newest messages; without History, it keeps the oldest
		slices.Reverse(list.Messages)
	}
	s.Truncated = list.Truncated
	s.Warnings = list.Warnings
	inFilter := func(location string) bool { return f.Location == "" || f.Location == location }
	if omitted := health.OmittedFromList(r.status.ReceiveLocations, &f, inFilter); omitted != "" && f.History { // otherwise the API warns
		s.Warnings = append(s.Warnings, omitted)
	}
	if !showsNewest { // only a search claims to be complete
		s.Coverage = list.Coverage
	}
	s.Messages, s.Pager = paginate(r, list.Messages, shownMessages)
	mayOperate := func(m api.Message) bool { return r.mayOperateLocation(m.Location) }
	finished := only(only(list.Messages, isFinished), mayOperate)
	if len(finished) == 0 {
		s.Resend = ""
	}
	s.ResendPorts = r.portsFor(finished...)
	selectable := only(only(s.Messages, takesCommands), mayOperate)
	s.Selectable = map[string]bool{}
	for i := range selectable {
		s.Selectable[selectable[i].ID] = true
	}
	s.RedirectPorts = r.portsFor(selectable...)
	return "Messages", s, nil
}

// portsFor returns the ports to which the user may send at least one of the messages. A message cannot
// leave its application.
func (r *request) portsFor(messages ...api.Message) []api.PortStatus {
	applications := map[string]bool{}
	for i := range messages {
		applications[appname.Of(messages[i].Location)] = true
	}
	return only(r.status.SendPorts, func(p api.PortStatus) bool {
		return applications[appname.Of(p.Name)] && r.mayOperate(p.Host, "")
	})
}

func isFinished(m api.Message) bool {
	return m.State == api.MessageSettled || m.State == api.MessageDelivered || m.State == api.MessageDiscarded
}

// takesCommands reports whether a message can be discarded now. A part's commands go to its item, and
// those of a message in flight to its owner.
func takesCommands(m api.Message) bool {
	started := m.State == api.MessageInFlight && m.ReasonCode != reasons.Turn || m.State == api.MessageInDoubt
	return !m.OpenPart && (m.State == api.MessageSuspended || started && (m.Node != "" || m.Former))
}
