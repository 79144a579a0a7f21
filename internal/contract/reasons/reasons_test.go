package reasons

import (
	"errors"
	"fmt"
	"testing"
)

// released has texts as nodes and adapters up to 0.5.0 wrote them.
var released = []struct {
	of         func(Reason) Reason
	text, want string
}{
	{OfSuspension, "it is not at the source any more, and not every port has confirmed it: look at the destination", "gone"},
	{OfSuspension, "it is not listed any more, and not every port has confirmed it: it is gone", "left-out"},
	{OfSuspension, "550 no such stream; it is not listed at its source any more", "other unlisted"},
	{OfSuspension, "step 2 (xsd): line 3: bad; it is not listed at its source any more", "step-failed:step 2 (xsd) unlisted"},
	{OfSuspension, `send port "erp": step 1 (xslt): bad`, "send-failed:erp"},
	{OfSuspension, "its source does not have it any more, and its content is kept on edi1: delivery resumes", "stranded:edi1"},
	{OfSuspension, "this file replaces message 1, of which 2 of 3 parts are finished", "edited"},
	{ofWait, "waiting for send port hr.erp: no key", "port:hr.erp"},
	{ofWait, "held behind a message that is waiting for send port erp", "behind-port:erp"},
	{ofWait, "held behind a.csv, which is suspended", "behind-suspended"},
	{ofWait, "not the same for 2s yet", "unstable"},
	{ofFailure, "530 Login incorrect; logins are paused until 10:00:00 UTC", "login-paused"},
	{ofFailure, "on a: not receiving until send port erp recovers, so that", "port:erp"},
	{func(r Reason) Reason { return OfFailover(r.Code, r.Text) }, "bank is unreachable from a (timeout) but reachable from b", "partner-unreachable"},
}

func ofWait(r Reason) Reason    { return OfWait(r.Code, r.Subject, r.Text) }
func ofFailure(r Reason) Reason { return OfFailure(r.Code, r.Subject, r.Text) }

func TestReleasedTextsAreClassified(t *testing.T) {
	for _, c := range released {
		r := c.of(Reason{Text: c.text})
		got := r.Code
		if r.Subject != "" {
			got += ":" + r.Subject
		}
		if r.Unlisted {
			got += " unlisted"
		}
		if got != c.want || r.String() != c.text {
			t.Errorf("%q: got %q with the text %q, want %q", c.text, got, r, c.want)
		}
	}
}

func TestTextNeverOverridesACode(t *testing.T) {
	for _, c := range released {
		if want := (Reason{Code: Operator, Text: c.text}); c.of(want) != want {
			t.Errorf("got %#v, want %#v", c.of(want), want)
		}
	}
}

func TestWrappedErrorKeepsItsCode(t *testing.T) {
	if got := OfError(fmt.Errorf("read: %w", Mark(NoSpace, errors.New("full")))); got != (Reason{Code: NoSpace, Text: "read: full"}) {
		t.Errorf("got %#v", got)
	}
}
