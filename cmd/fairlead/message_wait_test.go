package main

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestMessageListAndShowExplainWaits(t *testing.T) {
	m := api.Message{ID: "1", State: api.MessageInFlight, Waits: []apitypes.Wait{
		{Port: "warehouse", Cause: apitypes.WaitDown, Reason: "refused\x1b[2J", NextAttempt: new(time.Now().Add(time.Hour))},
	}}
	var list, show page
	renderMessages(&list, []api.Message{m})
	if want := "Waiting for warehouse, down"; !strings.Contains(list.String(), want) {
		t.Errorf("want %q, got:\n%s", want, list.String())
	}
	renderMessage(&show, &m)
	for text, want := range map[string]bool{"down. Next attempt at ": true, "Last error: refused": true, "\x1b": false} {
		if strings.Contains(show.String(), text) != want {
			t.Errorf("want %q shown: %v, got %q", text, want, show.String())
		}
	}
}

func TestOnlyAReadableMessageIsOfferedForCorrection(t *testing.T) {
	for code, want := range map[string]bool{reasons.SendFailed: true, reasons.Unreadable: false} {
		var show page
		renderMessage(&show, &api.Message{State: api.MessageSuspended, ReasonCode: code})
		if strings.Contains(show.String(), "message replace") != want {
			t.Errorf("%s: want the offer to be %t:\n%s", code, want, show.String())
		}
	}
}
