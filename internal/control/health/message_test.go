package health

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestWaitWording(t *testing.T) {
	now := time.Date(2026, 3, 1, 23, 40, 0, 0, time.FixedZone("CET", 3600))
	in := func(d time.Duration) *time.Time { return new(now.Add(d).UTC()) }
	for want, wait := range map[string]apitypes.Wait{
		"down since 23:31 CET. Next attempt at 23:40:05 CET. Last error: refused": {
			Cause: apitypes.WaitDown, Reason: "refused", Since: in(-9 * time.Minute), NextAttempt: in(5 * time.Second),
		},
		"last attempt failed. The next attempt is due now. Last error: 451": {Cause: apitypes.WaitRetry, Reason: "451", NextAttempt: in(0)},
		"outside its window. Next attempt at 2026-03-02 00:40:00 CET.":      {Cause: apitypes.WaitPaused, Reason: "outside its window", NextAttempt: in(time.Hour)},
		"behind other messages.": {Cause: apitypes.WaitBusy},
		"limited by its rate.":   {Cause: apitypes.WaitRate},
	} {
		wait.Port = "erp"
		got := ReasonOf(&apitypes.Message{Waits: []apitypes.Wait{wait}}, now).Causes[0].Detail
		if want = "Waiting for erp, " + want; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestBusyPortIsNotAWarning(t *testing.T) {
	m := &apitypes.Message{State: "in-flight", Waits: []apitypes.Wait{{Port: "archive", Cause: apitypes.WaitBusy}}}
	if got := ReasonOf(m, time.Now()).Level; got != Off {
		t.Errorf("at a busy port: got %s, want off", got)
	}
	m.Waits = append(m.Waits, apitypes.Wait{Port: "erp", Cause: apitypes.WaitDown})
	if got := ReasonOf(m, time.Now()).Level; got != Warning {
		t.Errorf("at a port that is down: got %s, want warning", got)
	}
	if got := ReasonOf(m, time.Now()).Causes; got[0].Level != Warning {
		t.Errorf("got %+v, want the warning first", got)
	}
}

func TestReasonCoversFailuresAndNotices(t *testing.T) {
	twice := apitypes.Notice{Kind: apitypes.NoticePossibleDuplicate, Port: "erp"}
	for want, m := range map[Health]apitypes.Message{
		{OK, ""}:                               {State: "settled", Outcome: apitypes.OutcomeDelivered},
		{Warning, "possible-duplicate at erp"}: {State: "settled", Notices: []apitypes.Notice{twice, twice}},
		{Critical, "error: no; possible-duplicate at erp"}: {State: "suspended", Reason: `"{\"error\":\"no\"}"`, Notices: []apitypes.Notice{twice}},
	} {
		r := ReasonOf(&m, time.Now())
		if got := (Health{r.Level, r.Summary()}); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

// An operator would discard a batch that seems to be superseded, and lose its messages.
func TestLaterBatchIsNotCalledANewerVersion(t *testing.T) {
	for id, want := range map[string]string{"": "overtaken by a newer version", "7": "a later batch went ahead without this batch's messages"} {
		m := &apitypes.Message{Overtaken: true, Context: map[string]string{"batch.id": id}}
		if got := ReasonOf(m, time.Now()).Summary(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOnlyDeliveredIsGreen(t *testing.T) {
	inBatch := []apitypes.PortOutcome{{Port: "erp", Batch: "b1"}}
	for want, m := range map[Health]apitypes.Message{
		{OK, "delivered"}:             {State: "settled", Outcome: apitypes.OutcomeDelivered},
		{Warning, "partly delivered"}: {State: "settled", Outcome: apitypes.OutcomePartlyDelivered},
		{Warning, "unknown"}:          {State: "settled", Outcome: apitypes.OutcomeUnknown},
		{Off, "discarded"}:            {State: "settled", Outcome: apitypes.OutcomeDiscarded},
		{Off, "settled"}:              {State: "settled"},
		{Off, "in batch"}:             {State: "settled", Ports: inBatch},
		{Critical, "suspended"}:       {State: "suspended", Ports: inBatch},
	} {
		if r := ReasonOf(&m, time.Now()); (Health{r.Level, r.State}) != want {
			t.Errorf("got %s %q, want %v", r.Level, r.State, want)
		}
	}
}
