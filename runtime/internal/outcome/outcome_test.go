package outcome

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

func describe(steps []tracking.Entry) string {
	known := Of(steps, nil)
	m := apitypes.Message{Ports: known.Ports(true)}
	return strings.TrimSpace(known.Summary(m.Ports) + "; " + m.PortSummary())
}

// The exchange's tests cover the decisions that it records now.
func TestHistoriesOfEarlierReleases(t *testing.T) {
	for steps, want := range map[string]string{
		"received, routed|a, sent|a, settled":                                               "delivered; a: delivered",
		"received, routed|a, dropped|a|x-key: unsupported, sent|a":                          "delivered; a: delivered",
		"received, routed|a, routed|b, sent|a, settled":                                     "unknown; a: delivered, b: unknown",
		"received, routed|a, suspended, discarded, settled":                                 "discarded; a: discarded",
		"received, routed|a, failed|a|step 1 (validate): no, suspended, discarded":          "discarded; a: discarded",
		"received, routed|a, failed|a|connection closed, suspended, discarded":              "unknown; a: unknown",
		"received, routed|a, suspended, settled":                                            "unknown; a: unknown",
		"received, routed|a, routed|b, sent|a, suspended, discarded, settled":               "partly delivered; a: delivered, b: discarded",
		"received, routed|a, suspended, discarded, replaced":                                "replaced; a: replaced",
		"received, dropped||not an order, settled":                                          "filtered out;",
		"received, routed|a, dropped|a|not an order, settled":                               "filtered out; a: filtered out",
		"received, routed|a, routed|b|backup of a, sent|b, settled":                         "partly delivered; a: replaced, b: delivered",
		"received, routed|a, routed|b|failed_to of a, sent|b, settled":                      "discarded; a: discarded, b: delivered",
		"received, failed||step 1 failed, routed|b, sent|b, settled":                        "discarded; b: delivered",
		"received, routed|a, routed|b|new name of a, sent|b, settled":                       "delivered; b: delivered",
		"received, split, settled":                                                          "unknown;",
		"received, settled||the item changed before every port had it; its current version": "replaced;",
		"sent|a": "unknown; a: delivered",
	} {
		var entries []tracking.Entry
		for step := range strings.SplitSeq(steps, ", ") {
			fields := strings.Split(step+"||", "|")
			entries = append(entries, tracking.Entry{Kind: fields[0], Port: fields[1], Text: fields[2]})
		}
		if got := describe(entries); got != want {
			t.Errorf("%s: got %q, want %q", steps, got, want)
		}
	}
}

func TestSplitMessageNeedsEveryPartAccountedFor(t *testing.T) {
	step := func(d tracking.Decision) tracking.Entry {
		return tracking.Entry{Kind: tracking.Finished, Facts: tracking.Facts{Decision: &d}}
	}
	pass := func(counted int, outcome string) tracking.Entry {
		return step(tracking.Decision{Parts: 5, Counted: counted, Ports: map[string]string{"a": outcome}})
	}
	end := step(tracking.Decision{End: delivered, Parts: 5})
	discard := step(tracking.Decision{End: discarded, Parts: 5, Left: 2, Incomplete: true, Ports: map[string]string{"a": discarded}})
	for name, test := range map[string]struct {
		steps []tracking.Entry
		want  string
	}{
		"two passes":                {[]tracking.Entry{pass(3, delivered), pass(2, delivered), end}, "delivered; a: delivered"},
		"some filtered":             {[]tracking.Entry{pass(3, delivered), pass(2, filtered), end}, "partly delivered; a: partly delivered"},
		"a lost pass":               {[]tracking.Entry{pass(2, delivered), end}, "unknown; a: unknown"},
		"a lost pass and a discard": {[]tracking.Entry{discard}, "unknown; a: unknown"},
	} {
		if got := describe(test.steps); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// The owner presumes at the end that a port without steps has delivered the message.
func TestSupersededMessageIsNotDelivered(t *testing.T) {
	decision := func(end, outcome string) tracking.Facts {
		return tracking.Facts{Decision: &tracking.Decision{End: end, Ports: map[string]string{"a": outcome}, Finished: []string{"a"}}}
	}
	got := describe([]tracking.Entry{{Kind: tracking.Dropped, Port: "a", Facts: decision("", replaced)}, {Kind: tracking.Settled, Facts: decision(delivered, delivered)}})
	if want := "replaced; a: replaced"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPortThatWasRenamedDuringASuspensionIsLeftOut(t *testing.T) {
	got := describe([]tracking.Entry{
		{Kind: tracking.Routed, Port: "old"}, {Kind: tracking.Suspended}, {Kind: tracking.Sent, Port: "new"},
		{Kind: tracking.Settled, Facts: tracking.Facts{Decision: &tracking.Decision{End: delivered, Finished: []string{"new"}}}},
	})
	if want := "delivered; new: delivered"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUnknownOutcomeHasAReason(t *testing.T) {
	routed := tracking.Entry{Kind: tracking.Routed, Port: "a"}
	end := func(d tracking.Decision) tracking.Entry {
		return tracking.Entry{Kind: tracking.Finished, Facts: tracking.Facts{Decision: &d}}
	}
	inDoubt := map[string]string{"a": unknown}
	for want, steps := range map[string][]tracking.Entry{
		"at port a, no result was recorded": {routed, end(tracking.Decision{End: delivered})},
		"an attempt may have arrived":       {routed, end(tracking.Decision{End: discarded, Ports: inDoubt})},
		"after a restore":                   {routed, end(tracking.Decision{End: unknown, Ports: inDoubt})},
		"does not account for every part":   {routed, end(tracking.Decision{End: delivered, Parts: 2})},
		"the history ends":                  {{Kind: tracking.Received}},
	} {
		known := Of(steps, nil)
		m := apitypes.Message{Ports: known.Ports(true)}
		m.Outcome = known.Summary(m.Ports)
		if got := WhyUnknown(&m); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
