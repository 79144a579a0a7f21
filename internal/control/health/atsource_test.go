package health

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestListOfWaitingMessagesMentionsItemsAtTheSource(t *testing.T) {
	locations := []apitypes.LocationStatus{{Name: "files", Undelivered: 300, PickedUp: 16, WaitingFor: map[string]int{"erp": 16}}}
	for f, want := range map[apitypes.MessageFilter]bool{
		{}: true, {Port: "erp", History: true}: true, {State: apitypes.MessageInFlight}: true,
		{Port: "archive"}: false, {State: apitypes.MessageSuspended}: false, {ID: "0199a0b0"}: false,
	} {
		got := OmittedFromList(locations, &f, func(string) bool { return true })
		if strings.Contains(got, "284 at files") != want {
			t.Errorf("%+v: got %q", f, got)
		}
	}
}
