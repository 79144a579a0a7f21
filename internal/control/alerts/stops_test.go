package alerts

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// stoppedFor records a stop with a grace period of one hour.
func stoppedFor(kind, name string, d time.Duration) fault {
	return func(s *site) {
		s.facts.Stops = map[[2]string]Stop{{kind, name}: {At: time.Now().Add(-d), Grace: time.Hour}}
	}
}

func locationStopped(s *site) { s.in.State, s.in.Stopped = "stopped", true }

func recordedAfter(open []api.Attention, mutes Mutes, faults ...fault) []api.Attention {
	s := newSite()
	for _, f := range faults {
		f(s)
	}
	s.facts.Recorded = open
	s.facts.Recording = true
	s.Attention = With(&s.Status, s.facts)
	mutes.Mark(&s.Status)
	return ToRecord(&s.Status, open, mutes)
}

func typesOf(all []api.Attention) string {
	var names []string
	for _, a := range all {
		names = append(names, a.Type)
	}
	return strings.Join(names, " ")
}

func TestStopResolvesNothingAndIsNotifiedWhenItLasts(t *testing.T) {
	for _, c := range []struct {
		kind, name, typ string
		failure, stop   fault
	}{
		{"port", "hr.out", typePortStopped, portDown, portStopped},
		{"location", "hr.in", typeLocationStopped, locationIs("backing-off", "refused"), locationStopped},
		{"location", "hr.in", typeLocationStopped, late("locked"), locationStopped},
		{"host", "hr.h", typeHostStopped, hostIs("failed", ""), hostIs("stopped", "")},
		{"host", "hr.h", typeHostStopped, portDown, hostIs("stopped", "")},
		{"host", "hr.h", typeHostStopped, portDown, func(s *site) { s.host.State = "stopped" }}, // the port still runs
		{"node", "b", typeNodeDraining, func(*site) {}, nodeIs("draining")},
	} {
		open := recordedAfter(nil, nil, c.failure)
		brief := stoppedFor(c.kind, c.name, time.Minute)
		long := stoppedFor(c.kind, c.name, 2*time.Hour)
		if got := typesOf(recordedAfter(open, nil, c.stop, brief)); got != typesOf(open) {
			t.Errorf("%s: a brief stop leaves %q open, want %q", c.typ, got, typesOf(open))
		}
		if got := typesOf(recordedAfter(nil, nil, c.stop, long)); got != c.typ {
			t.Errorf("a long stop records %q, want %s", got, c.typ)
		}
		muted := recordedAfter(open, Mutes{{Kind: c.kind, Name: c.name}}, c.stop, long)
		if slices.ContainsFunc(muted, func(a api.Attention) bool { return a.Muted == nil }) {
			t.Errorf("%s: not all are muted: %+v", c.typ, muted)
		}
		if got := typesOf(recordedAfter(open, nil)); got != "" {
			t.Errorf("%s: %q stays open after the start", c.typ, got)
		}
	}
}

func TestDiscardingResolvesAnAlertDuringAStop(t *testing.T) {
	open := recordedAfter(nil, nil, func(s *site) { s.in.Suspended = 1 })
	if got := typesOf(recordedAfter(open, nil, locationStopped)); got != "" {
		t.Errorf("%q stays open", got)
	}
}

func TestAnAlertThatCannotBeObservedStaysOpenAndListed(t *testing.T) {
	for name, c := range map[string]struct{ failure, then fault }{
		"a location's window": {locationIs("backing-off", "refused"), locationIs("outside-window", "")},
		"a port's window":     {portRetries, func(s *site) { s.out.State = "outside-window" }},
		"a restart":           {portDown, func(s *site) { s.out.Untested = true }},
	} {
		open := recordedAfter(nil, nil, c.failure)
		if got := recordedAfter(open, nil, c.then); len(got) != 1 || got[0].Text != open[0].Text {
			t.Errorf("%s: recorded %+v, want %+v", name, got, open)
		}
		recorded := func(s *site) { s.facts.Recorded = open }
		if got := alertsAfter(recorded, c.then); len(got) != 1 || got[0].Key != open[0].Key {
			t.Errorf("%s: listed %+v, want %s", name, got, open[0].Key)
		}
		if got := alertsAfter(recorded); len(got) > 0 {
			t.Errorf("%s: listed %+v after the fault has ended", name, got)
		}
	}
}

func TestOutageKeepsItsSymptomsAfterAFailover(t *testing.T) {
	waiting := late("waiting for send port hr.out")
	open := recordedAfter(nil, nil, portDown)
	recorded := func(s *site) { s.facts.Recorded = open }
	for _, state := range []string{"ready", "outside-window"} {
		failover := func(s *site) { s.out.State, s.out.Untested = state, true }
		if got := typesOf(alertsAfter(recorded, failover, waiting, inDoubtAt("hr.out"))); got != typePortFailing {
			t.Errorf("%s: listed %q, want only the port's alert", state, got)
		}
		if got := typesOf(recordedAfter(open, nil, failover, waiting)); got != typePortFailing {
			t.Errorf("%s: recorded %q, want only the port's alert", state, got)
		}
		if got := typesOf(alertsAfter(failover, waiting)); got != typeItemsUndelivered {
			t.Errorf("%s: listed %q without the port's alert, want the location's", state, got)
		}
	}
}
