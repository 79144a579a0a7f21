package main

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestMixedCauseListsItsErrors(t *testing.T) {
	messages := []api.Message{{Cause: "rejected:bank", Reason: "closed"}, {Cause: "rejected:bank", Reason: "closed"}}
	for _, status := range []string{"400", "404", "409", "410", "413", "415", "422", "422"} {
		messages = append(messages, api.Message{Cause: "rejected:erp", Reason: "status " + status})
	}
	p := &page{}
	renderCauses(p, apitypes.CausesOf(&api.MessageList{Messages: messages}))
	const want = `rejected:erp has 7 different errors, and --cause selects all of them:
  2 messages: status 422
  1 message: status 400
  1 message: status 404
  1 message: status 409
  1 message: status 410
  2 messages: other errors
`
	if got := p.String(); !strings.Contains(got, want) || strings.Contains(got, "rejected:bank has") {
		t.Errorf("got:\n%s\nwant only this cause's errors:\n%s", got, want)
	}
}
