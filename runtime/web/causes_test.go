package web

import (
	"context"
	"fmt"
	"html"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func (e *estate) Causes(context.Context, api.MessageFilter) (*apitypes.CauseList, error) {
	return apitypes.CausesOf(&api.MessageList{Messages: e.messages}), nil
}

func TestCauseIsShownOnceAndResumedBeyondThePage(t *testing.T) {
	e := newEstate(0)
	e.messages = nil
	for i := range shownMessages + 32 {
		e.messages = append(e.messages, api.Message{
			ID: fmt.Sprint("m", i), Location: "payments", State: api.MessageSuspended, Reason: "the bank says no", Cause: "send-failed:bank-sepa", Overtaken: i >= 230,
		})
	}
	h := handlerOf(t, e, api.Options{})
	page := html.UnescapeString(browse(t, h, "night", "/messages?state=suspended").Body.String())
	for _, once := range []string{"bank says no", ">Resume 232<", `"cause":"send-failed:bank-sepa"`, "2 may overwrite a newer version"} {
		if n := strings.Count(page, once); n != 1 {
			t.Errorf("the page has %q %d times, want once", once, n)
		}
	}
	for _, user := range []string{"audit", "mail-team"} {
		if strings.Contains(browse(t, h, user, "/messages?state=suspended").Body.String(), "Resume") {
			t.Errorf("%s is offered to resume messages without the right", user)
		}
	}
}

func TestMixedCauseShowsWhatAResumeCovers(t *testing.T) {
	e := newEstate(0)
	e.messages = nil
	for i, status := range []string{"409 <b>", "422", "422"} {
		e.messages = append(e.messages, api.Message{
			ID: fmt.Sprint("m", i), Location: "payments", State: api.MessageSuspended, Reason: "status " + status, Cause: "send-failed:bank-sepa",
		})
	}
	page := browse(t, handlerOf(t, e, api.Options{}), "night", "/messages?state=suspended").Body.String()
	for _, want := range []string{"2 different errors", "2 messages: status 422", "1 message: status 409 &lt;b&gt;", "Resume 3 messages? Their errors differ"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

func TestOnlyMessagesThatTakeCommandsCanBeSelected(t *testing.T) {
	e := newEstate(0)
	e.messages = []api.Message{
		{ID: "sending", State: api.MessageInFlight, Node: "node-a"},
		{ID: "unowned", State: api.MessageInDoubt},
		{ID: "queued", State: api.MessageInFlight, Node: "node-a", ReasonCode: reasons.Turn},
		{ID: "part", State: api.MessageSuspended, OpenPart: true},
	}
	page := browse(t, handlerOf(t, e, api.Options{}), "night", "/messages").Body.String()
	for _, m := range e.messages {
		if got := strings.Contains(page, `name="chosen" value="`+m.ID); got != (m.ID == "sending") {
			t.Errorf("message %s can be selected: %t", m.ID, got)
		}
	}
}

func TestReversedPeriodKeepsTheSearchForm(t *testing.T) {
	page := get(t, &node{}, "/messages?text=acme&since=2026-03-02T00:00&until=2026-03-01T00:00").Body.String()
	if !strings.Contains(page, "must be before its end") || !strings.Contains(page, `value="acme"`) || strings.Contains(page, "No messages match") {
		t.Errorf("want the form with the problem, and no result:\n%s", page)
	}
}
