package view

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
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
		markOverdueItems(&st, config.ReceiveLocation{Attention: sdk.Duration(time.Hour)}, nil, true, time.Now())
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

func TestDeclaredWaitsAreNotOverdue(t *testing.T) {
	ports := map[string]config.SendPort{"night": {Window: "22:00-23:30"}, "lunch": {Window: "11:50-13:00"}, "always": {}}
	for name, c := range map[string]struct {
		code, port string
		hours      int
		late       bool
	}{
		"the window is closed":       {reasons.Port, "night", 10, false},
		"behind such an item":        {reasons.BehindPort, "night", 10, false},
		"still at the broker":        {reasons.AtBroker, "night", 10, false},
		"the window has just opened": {reasons.Turn, "lunch", 10, false},
		"it came late in a window":   {reasons.Port, "night", 13, false},
		"it missed a whole window":   {reasons.Port, "night", 15, true},
		"no window":                  {reasons.Port, "always", 1, true},
		"another reason":             {reasons.NoDoneFile, "night", 1, true},
		"younger than min_age":       {reasons.TooNew, "always", 2, false},
		"its time is in the future":  {reasons.TooNew, "always", 4, true},
	} {
		l := config.ReceiveLocation{Attention: sdk.Duration(time.Hour), To: []string{c.port}, Endpoint: map[string]any{"min_age": "3h"}}
		since := noon.Add(-time.Duration(c.hours) * time.Hour)
		st := api.LocationStatus{Left: []api.Left{{Code: c.code, Subject: c.port, Count: 1, Since: since}}}
		markOverdueItems(&st, l, ports, true, noon)
		if got := st.Left[0].Late; got != c.late {
			t.Errorf("%s: late is %t, want %t", name, got, c.late)
		}
	}
}
