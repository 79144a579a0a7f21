package view

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestAlertMetricCountsOnlyVisibleAlerts(t *testing.T) {
	s := &pb.State{Concerns: map[string]*pb.Concern{
		"queue": {Kind: "cluster", Name: "edi", Applications: []string{"hr", "tax"}},
		"token": {Kind: "cluster", Name: "edi"},
		"port":  {Kind: "port", Name: "tax.out"},
	}}
	got := alertSamples(s, func(a *apitypes.Audience) bool { return a.Has("hr") })
	if want := "[{cluster edi 1}]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestAlertFactsComeFromTheLedger(t *testing.T) {
	fates := map[string]*pb.Fate{
		"resumed":   {State: pb.Fate_INTENDED, IntendedAtMs: 900, Recall: true, Pending: []string{"erp"}},
		"in flight": {State: pb.Fate_INTENDED, Pending: []string{"archive"}},
	}
	for i := range int64(500) {
		fates[fmt.Sprint(i, ".csv")] = &pb.Fate{State: pb.Fate_SUSPENDED, SuspendedAtMs: i, Reason: "no route"}
	}
	u := ledger.UndecidedOf(&pb.State{Locations: map[string]*pb.Location{"record": {Fates: fates}}})
	v := New(Config{SuspendedAt: func(config.ReceiveLocation, string) string { return "" }})
	x := &items{v: v, records: map[string]*recordFacts{"record": {name: "in"}}}
	got := ""
	for _, f := range x.newestFailures(u)["in"] {
		got += fmt.Sprintln(f.Name, f.Reason, f.At.UnixMilli())
	}
	if want := "499.csv no route 499\n498.csv no route 498\n497.csv no route 497\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := fmt.Sprint(x.portsInDoubt(u)), "map[in:[erp]]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Alerts shorten a reason in the middle, so its end must say that the file is gone.
func TestFailureOfAMissingFileEndsWithThatFact(t *testing.T) {
	const reason = "no route; it is not listed at its source any more"
	fates := map[string]*pb.Fate{"a.csv": {State: pb.Fate_SUSPENDED, Reason: reason}}
	u := ledger.UndecidedOf(&pb.State{Locations: map[string]*pb.Location{"record": {Fates: fates}}})
	v := New(Config{SuspendedAt: func(config.ReceiveLocation, string) string { return "" }})
	x := &items{v: v, records: map[string]*recordFacts{"record": {name: "in"}}}
	if got := x.newestFailures(u)["in"][0].Reason; got != reason {
		t.Errorf("got %q, want %q", got, reason)
	}
}

func TestStopsFollowAttentionAfter(t *testing.T) {
	d := &config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{
		"hr.slow": {Enabled: true, Attention: 9}, "hr.fast": {Enabled: true, Attention: 5},
		"hr.never": {Enabled: true}, "hr.disabled": {Attention: 1}, "tax.in": {Enabled: true, Attention: 2},
	}}
	stops := stopsOf(&pb.State{
		StoppedLocations: map[string]int64{"hr.slow": 1, "hr.never": 1, "hr.disabled": 1},
		StoppedPorts:     map[string]int64{"hr.out": 1},
		Hosts:            map[string]*pb.Host{"tax.h": {Stopped: true}},
	}, d)
	for of, want := range map[[2]string]time.Duration{
		{"location", "hr.slow"}: 9, {"location", "hr.never"}: 0, {"location", "hr.disabled"}: 0, {"port", "hr.out"}: 5, {"host", "tax.h"}: 2,
	} {
		if got, ok := stops[of]; !ok || got.Grace != want {
			t.Errorf("%v: got %+v, want a grace period of %v", of, got, want)
		}
	}
}

func TestStartingDoesNotHideAFault(t *testing.T) {
	for reason, want := range map[string]string{
		reasonUnregistered: "starting",
		reasonUnregistered + "; a cannot connect to b: certificate has expired": "",
		"removed by an operator": "",
	} {
		nodes := []api.NodeStatus{{Name: "b", State: "suspect", Reason: reason}}
		if got := transitions(nodes, map[string]Report{"b": {Transition: "starting"}})["b"]; got != want {
			t.Errorf("%s: got %q, want %q", reason, got, want)
		}
	}
}
