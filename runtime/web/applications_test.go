package web

import (
	"net/url"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestARemovedApplicationsMessagesCountOnlyForIt(t *testing.T) {
	for application, want := range map[string]int{"": 20, "web": 5, "removed": 15} {
		r := &request{query: url.Values{"application": {application}}, status: &api.Status{
			ReceiveLocations: []api.LocationStatus{{Name: "web.orders", Suspended: 5}},
			FormerSources:    []api.FormerSource{{Location: "removed.orders", Suspended: 15}},
		}}
		r.filterStatus()
		if got := r.countSuspended(); got != want {
			t.Errorf("application %q has %d suspended messages, want %d", application, got, want)
		}
	}
}
