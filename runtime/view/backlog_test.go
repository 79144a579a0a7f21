package view

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestBrokersCountIsTheBacklogOnAnyNumberOfNodes(t *testing.T) {
	old := time.Now().Add(-2 * time.Hour)
	for _, broker := range []apitypes.BrokerBacklog{{Count: 300, Since: &old}, {Count: 300 - 3*16, OnlyUnfetched: true, Since: &old}} {
		one := Report{Locations: map[string]api.LocationStatus{"in": {
			Pushed: true, InFlight: 16, Broker: &broker, Left: []api.Left{{Reason: "waiting", Count: 10, Since: time.Now()}},
		}}}
		starting := Report{Locations: map[string]api.LocationStatus{"in": {State: "stopped", BacklogUnknown: true}}}
		st, _ := sharedStatus("in", map[string]Report{"a": one, "b": one, "c": one, "d": starting}, ledger.Tally{})
		countBacklog(&st, ledger.Tally{}, time.Now())
		markOverdueItems(&st, config.ReceiveLocation{Attention: sdk.Duration(time.Hour)}, true, time.Now())
		if st.Undelivered != 300 || st.BacklogUnknown || !st.Left[0].Late || st.Left[1].Count != 30 {
			t.Errorf("%+v: got %d undelivered in %+v", broker, st.Undelivered, st.Left)
		}
	}
}

func TestPortCountsTheItemsAtItsSources(t *testing.T) {
	for name, c := range map[string]struct {
		to         []string
		waitingFor map[string]int
		want       string
	}{
		"one port":           {[]string{"erp"}, map[string]int{"erp": 16}, "100 0"},
		"the other has some": {[]string{"erp", "copy"}, map[string]int{"erp": 16}, "100 84"},
		"routes to one":      {nil, map[string]int{"erp": 16}, "100 0"},
		"routes to both":     {nil, map[string]int{"erp": 10, "copy": 6}, "10 6"},
	} {
		ports := []api.PortStatus{{Name: "erp"}, {Name: "copy"}}
		d := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{"in": {To: c.to}}}
		countWaiting(ports, []api.LocationStatus{{Name: "in", Undelivered: 100, PickedUp: 16, WaitingFor: c.waitingFor}}, d)
		if got := fmt.Sprint(ports[0].Waiting, ports[1].Waiting); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestMetricsCountTheBacklogOfAStoppedLocation(t *testing.T) {
	own := map[string]api.LocationStatus{"in": {State: "stopped", BacklogUnknown: true}}
	got := locationSamples(own, func(string) ledger.Tally { return ledger.Tally{Intended: 151} }, noon)[0]
	if got.Undelivered != 151 || !got.BacklogUnknown {
		t.Errorf("got %d undelivered (unknown: %t), want at least 151", got.Undelivered, got.BacklogUnknown)
	}
}
