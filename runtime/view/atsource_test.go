package view

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestEmptySearchMentionsOnlyItemsAtVisibleSources(t *testing.T) {
	locations := []api.LocationStatus{
		{Name: "files", Undelivered: 50, PickedUp: 16},
		{Name: "busy", Undelivered: 3, PickedUp: 3},
		{Name: "listener", Undelivered: 300, Pushed: true},
		{Name: "queue", Undelivered: 7, Pushed: true, Broker: &apitypes.BrokerBacklog{}},
		{Name: "hr.files", Undelivered: 9},
	}
	got := describeWaiting(locations, func(name string) bool { return name != "hr.files" })
	if len(got) != 1 || !strings.Contains(got[0], ": 34 at files, 7 at queue; ") {
		t.Errorf("got %q", got)
	}
	if got := describeWaiting(locations, func(name string) bool { return name == "busy" }); got != nil {
		t.Errorf("got %q, want no warning", got)
	}
}
