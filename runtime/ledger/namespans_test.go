package ledger

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
)

const hourMs = 3_600_000

// deployAt deploys a location's application with only that location, or without it if source is "".
func deployAt(t *testing.T, m *Machine, hour int64, location, source string) {
	t.Helper()
	locations := map[string]string{}
	if source != "" {
		locations[location] = source
	}
	c := reading(m.version()+1, hour*hourMs, locations, nil)
	c.GetDeploy().Application = appname.Of(location)
	group := appname.Qualify(appname.Of(location), "edi")
	c.GetDeploy().Groups = []string{group}
	for name := range locations {
		c.GetDeploy().Locations[name] = group
	}
	do(t, m, c)
}

func wantFollowed(t *testing.T, m *Machine, name string, byMs map[int64]string) {
	t.Helper()
	for ms, want := range byMs {
		if got := RenamesOf(m.s).Follow(name, time.UnixMilli(ms)); got != want {
			t.Errorf("%s at %d ms is now %s, want %s", name, ms, got, want)
		}
	}
}

func TestOnlyTheMovedRecordsHistoryChangesApplications(t *testing.T) {
	m := NewMachine()
	do(t, m, upgrade(versionOfNameSpans))
	deployAt(t, m, 1, "hr.in", "ftp://payroll 1")
	deployAt(t, m, 3, "hr.in", "ftp://invoices 1")
	deployAt(t, m, 5, "hr.in", "ftp://reviews 1")
	deployAt(t, m, 7, "billing.in", "ftp://invoices 1")
	deployAt(t, m, 8, "billing.new", "ftp://invoices 1")
	want := map[int64]string{
		2 * hourMs:      "hr.in",
		3*hourMs + 1000: "hr.in", // the owner may still be reading the payroll
		4 * hourMs:      "billing.new",
		5*hourMs - 1000: "hr.in", // the owner's clock may be slow
		6 * hourMs:      "hr.in",
	}
	wantFollowed(t, m, "hr.in", want)

	// The record is pruned, and another one gets its key.
	for range retainedDeployments + 1 {
		deployAt(t, m, 9, "billing.new", "")
	}
	deployAt(t, m, 10, "hr.in", "ftp://leave 1")
	deployAt(t, m, 11, "hr.in", "")
	deployAt(t, m, 12, "legal.in", "ftp://leave 1")
	wantFollowed(t, m, "hr.in", want)
}

func TestUpgradeFollowsOnlyUnambiguousRenames(t *testing.T) {
	m := NewMachine()
	do(t, m, upgrade(versionOfNameSpans-1))
	deployAt(t, m, 1, "hr.reused", "ftp://one 1")
	deployAt(t, m, 2, "hr.old", "ftp://one 1")
	deployAt(t, m, 3, "hr.new", "ftp://one 1")
	deployAt(t, m, 4, "hr.reused", "ftp://two 1")
	if len(m.s.NameSpans) > 0 {
		t.Fatalf("an earlier version stores %v", m.s.NameSpans)
	}
	do(t, m, upgrade(versionOfNameSpans))
	wantFollowed(t, m, "hr.old", map[int64]string{2 * hourMs: "hr.new"})
	wantFollowed(t, m, "hr.reused", map[int64]string{4 * hourMs: "hr.reused"})
}

func TestPastSpansAreLimited(t *testing.T) {
	m := NewMachine()
	do(t, m, upgrade(versionOfNameSpans))
	deployAt(t, m, 1, "hr.in", "ftp://one 1")
	for i := range maxPastSpans + 10 {
		deployAt(t, m, 2, fmt.Sprint("billing.in", i), "ftp://two 1")
	}
	if spans := m.s.NameSpans; len(spans) != maxPastSpans+2 || spans[0].Name != "hr.in" {
		t.Errorf("got %d spans, starting with %v", len(spans), spans[0])
	}
}
