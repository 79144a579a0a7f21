package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// twoApplications returns a function that runs commands on a node with the applications hr and
// orders. The node answers other requests with the status, and repeats them in its error.
func twoApplications(t *testing.T, deploymentsOfDefault string, status int) func(line string) result {
	address := serveTwoApplications(t, deploymentsOfDefault, status)
	return func(line string) result { return fairlead(t, strings.Fields(line+" --address "+address)...) }
}

func serveTwoApplications(t *testing.T, deploymentsOfDefault string, status int) string {
	answers := map[string]string{
		"/v1/applications":  `[{"name": "hr"}, {"name": "orders"}]`,
		"/v1/deployments":   deploymentsOfDefault,
		"/v1/deployments/1": `{"source": "send_ports: {outbox: {adapter: erp}}"}`,
		"/v1/deployments/2": `{"source": "send_ports: {erp: {}, out: {}}"}`,
		"/v1/ports":         `[{"name": "orders.erp"}, {"name": "orders.out"}, {"name": "hr.out"}, {"name": "bank"}, {"name": "hr.bank"}]`,
		"/v1/hosts":         `[{"name": "orders.main"}]`,
		"/v1/counters":      `{"counters": [{"name": "orders.isa"}]}`,
		"/v1/status": `{"cluster": {"quorum": true}, "hosts": [{"name": "orders.main"}, {"name": "hr.pay"}],
			"receive_locations": [{"name": "orders.acme"}, {"name": "orders.old"}], "former_sources": [{"location": "hr.old"}],
			"attention": [{"kind": "node", "name": "a"}, {"kind": "port", "name": "hr.out"}, {"kind": "port", "name": "orders.erp"}]}`,
	}
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if answer, ok := answers[r.URL.Path]; ok {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, answer)
			return
		}
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(status)
		fmt.Fprintf(w, `{"type": "test", "title": "test", "status": %d, "detail": %q}`, status, r.URL.String()+" "+string(body))
	}))
	t.Cleanup(node.Close)
	return node.URL
}

func TestUniqueShortNamesAreResolved(t *testing.T) {
	run := twoApplications(t, `[]`, http.StatusNotFound)
	for line, request := range map[string]string{
		"port stop erp":                 "/ports/orders.erp/stop",
		"port batch close erp":          "/ports/orders.erp/batches",
		"location show acme":            "/locations/orders.acme",
		"host move main main":           `"main"`,
		"host stop main":                "/hosts/orders.main/stop",
		"alert unmute port erp":         `"name":"orders.erp"`,
		"counter show isa":              "/counters/orders.isa",
		"message list --location acme":  "location=orders.acme",
		"message resume --all --to erp": `"orders.erp"`,
		"test route --location acme":    `"orders.acme"`,
		"port stop bank":                "/ports/bank/stop",
		"port stop hr.erp":              "/ports/hr.erp/stop",
		"port stop out":                 "/ports/out/stop",
		"message list --location old":   "location=old",
	} {
		run(line).expect(t, exitNotFound, request)
	}
}

func TestAMistypedNameGetsASuggestion(t *testing.T) {
	run := twoApplications(t, `[]`, http.StatusNotFound)
	for line, meant := range map[string]string{
		"location show amce": "orders.acme", "port stop order.erp": "orders.erp", "host stop mian": "orders.main",
	} {
		run(line).expect(t, exitNotFound, "; did you mean "+meant+"?")
	}
	for _, line := range []string{"port stop orders.erp", "port stop archive"} {
		if got := run(line); strings.Contains(got.err, "did you mean") {
			t.Errorf("%s: %s", line, got.err)
		}
	}
}

func TestAFilterSelectsThePortsApplication(t *testing.T) {
	run := twoApplications(t, `[]`, http.StatusNotFound)
	run("message list --port out --application hr").expect(t, exitNotFound, "port=hr.out")
	run("message list --port out --location acme").expect(t, exitNotFound, "port=orders.out")
	run("message resume --all --to out --location orders.acme").expect(t, exitNotFound, `"orders.out"`)
}

func TestANameOfDefaultNeverReachesAnotherApplication(t *testing.T) {
	run := twoApplications(t, `[{"version": 1}, {"version": 2}, {"version": 3, "removed": true}]`, http.StatusNotFound)
	run("port stop erp").expect(t, exitNotFound, "/ports/erp/stop", "full name here: orders.erp")
	run("host stop main").expect(t, exitNotFound, "/hosts/main/stop")
	run("message resume --all --to out --location orders.acme").expect(t, exitNotFound, `"orders.out"`)
}

func TestANameThatDefaultNeverHadIsResolved(t *testing.T) {
	for _, history := range []string{`[{"version": 1}]`, `[{"version": 1}, {"version": 3, "removed": true}]`} {
		run := twoApplications(t, history, http.StatusNotFound)
		run("port stop erp").expect(t, exitNotFound, "/ports/orders.erp/stop")
		run("location show acme").expect(t, exitNotFound, "/locations/orders.acme")
	}
}

func TestAWrongNameIsNotReportedAsAMissingRight(t *testing.T) {
	run := twoApplications(t, `[]`, http.StatusForbidden)
	run("port stop epr").expect(t, exitFailed, `your applications have no port "epr"`)
	run("port stop out").expect(t, exitFailed, "orders.out or hr.out")
	run("port stop erp").expect(t, exitFailed, "/ports/orders.erp/stop")
}

func TestStatusOfOneApplication(t *testing.T) {
	run := twoApplications(t, `[]`, http.StatusNotFound)
	run("status --application orders").expect(t, exitOK, "2 things need attention", "orders.acme")
	if out := run("status --application orders -o json").out; strings.Contains(out, "hr.") {
		t.Errorf("the status shows another application:\n%s", out)
	}
	run("status --application order").expect(t, exitNotFound)
}

func TestSeveralApplicationsNeedAName(t *testing.T) {
	run := twoApplications(t, `[]`, http.StatusNotFound)
	for _, verb := range []string{"show", "history", "rollback"} {
		run("application "+verb).expect(t, exitNotFound, "application "+verb+" NAME")
	}
	fairlead(t, "application", "rollback", "").expect(t, exitInvalid, "invalid application name")
}

func TestOnlyShowAcceptsShortNamesBesideDefault(t *testing.T) {
	address := serveTwoApplications(t, `[{"version": 3}]`, http.StatusNotFound)
	for _, tt := range []struct{ line, answer, request string }{
		{"location show acme", "", "/locations/orders.acme"},
		{"port stop erp", "y", "/ports/erp/stop"},
		{"message list --history --location acme", "y", "location=acme"},
		{"port stop bank", "y", "/ports/bank/stop"},
		{"message discard --all --yes --location acme", "y", `"acme"`},
	} {
		env := environment{in: strings.NewReader(tt.answer), terminal: true, keyboard: true}
		fairleadIn(t, env, strings.Fields(tt.line+" --address "+address)...).expect(t, exitNotFound, tt.request)
	}
}
