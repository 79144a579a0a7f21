//go:build linux

package week

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func wantChecks(t *testing.T, found []finding, want string) {
	t.Helper()
	var checks []string
	for _, f := range found {
		checks = append(checks, f.check)
	}
	if got := strings.Join(checks, " "); got != want {
		t.Errorf("got the findings %v, want %q", found, want)
	}
}

func TestOracle(t *testing.T) {
	tag := (&item{record: 1, version: 2}).tag()
	for name, c := range map[string]struct {
		arrived  string
		reported int
		calls    map[string]int
		want     string
	}{
		"both versions":             {arrived: "old new", calls: map[string]int{tag: 1, unknownTag: 1}},
		"only the correction":       {arrived: "new"},
		"reported duplicate":        {arrived: "new new", reported: 1},
		"lost correction":           {arrived: "old", want: "missing"},
		"truncated":                 {arrived: "ne", want: "missing content"},
		"old version last":          {arrived: "new old", want: "stale"},
		"duplicate":                 {arrived: "new new", want: "duplicate"},
		"more copies than reported": {arrived: "old old new new", reported: 1, want: "duplicate"},
		"repeated call":             {arrived: "new", calls: map[string]int{tag: 2}, want: "calls"},
		"repeated rejection":        {arrived: "new", calls: map[string]int{unknownTag: 2}, want: "calls"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOracle()
			o.calls, o.excused["erp"] = c.calls, c.reported
			o.sent(&item{record: 1, version: 1, outputs: []output{{"erp", "old"}}})
			o.sent(&item{record: 1, version: 2, outputs: []output{{"erp", "new"}}})
			for i, content := range strings.Fields(c.arrived) {
				o.received("erp", arrival{content: content, at: time.Unix(int64(i), 0)})
			}
			wantChecks(t, o.judge(), c.want)
		})
	}
}

func TestOracleFindsWrongPort(t *testing.T) {
	o := newOracle()
	o.sent(&item{outputs: []output{{"orders", "order"}}})
	o.received("invoices", arrival{content: "order"})
	wantChecks(t, o.judge(), "missing content")
}

func TestOracleFindsReusedControlNumber(t *testing.T) {
	dir, o := t.TempDir(), newOracle()
	flow{name: "x12-850-810"}.create(t, dir)
	for i, file := range []string{"ACME-000000001.edi", "GLOBEX-000000001.edi"} {
		invoice := readFile(t, dir, "tests/invoices/expected/partners", file)
		o.sent(&item{record: i, outputs: []output{{"partners", normalize(invoice)}}})
		o.received("partners", arrival{content: invoice})
	}
	wantChecks(t, o.judge(), "number")
}

func TestStatusChecks(t *testing.T) {
	waiting := slices.Repeat([]*item{{outputs: []output{{port: "outbox"}}}}, 20)
	showing := func(undelivered int, alert string) *api.Status {
		return &api.Status{
			ReceiveLocations: []api.LocationStatus{{Name: "xsd.inbox", Undelivered: undelivered}},
			Attention:        []api.Attention{{Name: "xsd.outbox", Type: "port-failing", Text: alert}},
		}
	}
	wantChecks(t, statusOf(showing(20, "20 messages waiting"), "xsd").judgeBacklog(waiting), "")
	wantChecks(t, statusOf(showing(16, "20 messages waiting"), "xsd").judgeBacklog(waiting), "backlog")
	wantChecks(t, statusOf(showing(20, "16 messages waiting"), "xsd").judgeBacklog(waiting), "backlog-alert")
	wantChecks(t, statusOf(showing(1, ""), "xsd").judgeClean(), "unfinished alert:port-failing")
	wantChecks(t, statusOf(showing(1, ""), "xslt").judgeClean(), "")
	deadNode := &api.Status{Attention: []api.Attention{{Name: "node-a", Type: "node-dead"}}}
	wantChecks(t, statusOf(deadNode, "xslt").judgeClean(), "alert:node-dead")
}

func TestFailuresMustMatchTheList(t *testing.T) {
	known := []knownFailure{{Mishap: "kill", Checks: []string{"stale"}, Always: []string{"a"}, Some: []string{"b", "c"}, Sometimes: []string{"d"}}}
	for name, c := range map[string]struct {
		ran, failed, check string
		surprises          int
	}{
		"all listed failures": {"a b c d e", "a b c d", "stale", 0},
		"lucky timing":        {"a b c d e", "a c", "stale", 0},
		"partial run":         {"b", "", "stale", 0},
		"fixed flow":          {"a b c", "b", "stale", 1},
		"fixed group":         {"a b c", "a", "stale", 1},
		"unlisted flow":       {"e", "e", "stale", 1},
		"unlisted check":      {"d", "d", "missing", 1},
	} {
		r := results{failures: map[failure][]string{}, finished: map[string][]string{}}
		for _, flow := range strings.Fields(c.ran) {
			r.finished[flow] = []string{"kill"}
		}
		for _, flow := range strings.Fields(c.failed) {
			r.failures[failure{flow, "kill", c.check}] = []string{"detail"}
		}
		if got := r.surprises(known); len(got) != c.surprises {
			t.Errorf("%s: got %q, want %d surprises", name, got, c.surprises)
		}
	}
}

func TestOnlyAddressesAndCredentialsChange(t *testing.T) {
	for name, values := range map[string]object{
		"a tuned setting":       {"address": "127.0.0.1:21", "stable_for": "0s"},
		"the published address": {"user": "tester"},
	} {
		e := &endpoint{Properties: object{"address": "ftp.supplier.example"}, values: values}
		if e.checkValues() == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}
