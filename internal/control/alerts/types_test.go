package alerts

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestOutagesComeFirstUnlessMuted(t *testing.T) {
	faults := []fault{portDown, shutDownRisks(api.RiskQuorum), func(s *site) { s.in.Suspended = 1 }}
	for want, mutes := range map[string]Mutes{
		"port-failing failover-risk messages-suspended": nil,
		"failover-risk messages-suspended port-failing": {{Kind: "port", Name: "hr.out"}},
	} {
		if got := typesOf(recordedAfter(nil, mutes, faults...)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestInferredDeliveryIsListedButNeedsNoAttention(t *testing.T) {
	inferred := func(s *site) { s.out.InferredDeliveries = &api.RecentNotices{Messages: 1} }
	all := alertsAfter(inferred)
	if typesOf(all) != typeDeliveryInferred || len(Actionable(all))+len(recordedAfter(nil, nil, inferred)) > 0 {
		t.Errorf("got %+v, want one alert that is neither counted nor recorded", all)
	}
}

func TestIncompleteCountOfDuplicatesIsAMinimum(t *testing.T) {
	for incomplete, want := range map[bool]string{false: "delivered 7 messages", true: "delivered at least 7 messages"} {
		a := alertsAfter(func(s *site) { s.out.PossibleDuplicates = &api.RecentNotices{Messages: 7, Incomplete: incomplete} })[0]
		if !strings.Contains(a.Title, want) {
			t.Errorf("got %q, want %q", a.Title, want)
		}
	}
}

func TestRetryAlertHasTheErrorAndTheDescription(t *testing.T) {
	a := alertsAfter(portRetries, func(s *site) { s.out.RetryError, s.out.Description = "504", "Call Kim" })[0]
	if !strings.HasPrefix(a.Cause, "504; ") || a.Description != "Call Kim" {
		t.Errorf("got %+v", a)
	}
}
