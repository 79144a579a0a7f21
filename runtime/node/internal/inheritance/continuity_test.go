package inheritance

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

// Versions of an adapter.
const (
	unmarked = `{"properties": {"table": {}, "batch": {"default": 10}, "password": {"writeOnly": true}, "timeout": {"pattern": "ms|s|m|h"}}}`
	marked   = `{"properties": {"table": {"x-fairlead-source": true}, "batch": {}}}`
	extended = `{"required": ["schema"], "properties": {"table": {"x-fairlead-source": true}, "schema": {"x-fairlead-source": true}}}`
	ofFiles  = `{"properties": {"pattern": {}, "stable_for": {}, "after_delivery": {}, "max_depth": {}}}`
	ofMail   = `{"properties": {"address": {}, "user": {}, "password": {}, "content": {}, "after_delivery": {}}}`
)

func rowsAdapter(schema string) *adapters.Binaries {
	return adapters.Of(handler.Binary{Name: "rows", Receive: &handler.Side{Schema: []byte(schema)}})
}

// clusterWithRows has a location that has read table a with one version of the adapter.
func clusterWithRows(t *testing.T, schema string) cluster {
	c := newCluster(t)
	c.decide = Plan
	c.binaries = rowsAdapter(schema)
	c.deploy("hr", true, "in: rows {table: a}")
	c.receive("hr.in", "kept")
	return c
}

func TestRecordsStayWithTheirSource(t *testing.T) {
	const kept, fresh, refused = "kept", "", "refused"
	for _, test := range []struct {
		name, schema string
		deployments  []string
		want         string
	}{
		{"another table", unmarked, []string{"in: rows {table: b}"}, refused},
		{"another table and name", unmarked, []string{"next: rows {table: b}"}, refused},
		{"another table, declared", unmarked, []string{"in: rows {table: b}, source: b"}, fresh},
		{"declaration removed", unmarked, []string{"in: rows {table: b}, source: b", "in: rows {table: b}"}, refused},
		{"back to the first table", unmarked, []string{"in: rows {table: b}, source: b", "in: rows {table: a}"}, kept},
		{"harmless, declared once", unmarked, []string{`in: rows {table: a, batch: 5}, source: "rows://"`, "in: rows {table: a, batch: 5}"}, kept},
		{"secret, duration and default", unmarked, []string{"in: rows {table: a, password: x, timeout: 1m, batch: 10}"}, kept},
		{"files", ofFiles, []string{"in: rows {table: b}"}, kept},
		{"mail", ofMail, []string{"in: rows {table: b}"}, kept},
		{"marked, renamed", marked, []string{"next: rows {table: a, batch: 5}"}, kept},
		{"marked, another table", marked, []string{"in: rows {table: b}"}, fresh},
		{"marked, and back", marked, []string{"in: rows {table: b}", "in: rows {table: a}"}, kept},
		{"marked, declaration removed", marked, []string{`in: rows {table: a}, source: "rows://"`, "in: rows {table: a}"}, kept},
		{"marked, same identity by chance", marked, []string{"in: rows {batch: 5}"}, refused},
		{"new required property", extended, []string{"in: rows {table: a, schema: s}"}, refused},
		{"new required property, declared", extended, []string{`in: rows {table: a, schema: s}, source: "rows://"`}, kept},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := clusterWithRows(t, unmarked)
			c.binaries = rowsAdapter(test.schema)
			var last Decision
			var name string
			for _, location := range test.deployments {
				if len(last.Refusals) > 0 {
					t.Fatal(last.Refusals)
				}
				last = c.deploy("hr", true, location)
				name, _, _ = strings.Cut(location, ":")
			}
			if (len(last.Refusals) > 0) != (test.want == refused) {
				t.Fatalf("got %+v, want the outcome %q", last, test.want)
			}
			if test.want != refused {
				c.want("hr."+name, test.want)
			}
		})
	}
}

func TestStoredRequestsAreNotLeftUnderAFormerPath(t *testing.T) {
	const listener = `{"x-fairlead-listens": true, "properties": {"path": {"x-fairlead-source": true}}}`
	for _, test := range []struct {
		keep, next string
		refused    bool
		want       string
	}{
		{"cluster", "in: rows {path: b}", true, "kept"},
		{"cluster", `in: rows {path: b}, source: "rows://a"`, false, "kept"},
		{"cluster", "in: rows {path: b}, source: b", false, ""},
		{"cluster", "next: rows {path: b}, was: in", true, "kept"},
		{"cluster", "in: rows {path: a}", false, "kept"},
		{"suspended", "in: rows {path: b}", false, ""},
	} {
		c := newCluster(t)
		c.decide, c.binaries = Plan, rowsAdapter(listener)
		c.deploy("hr", true, "in: rows {path: a}, keep: "+test.keep)
		c.receive("hr.in", "kept")
		got := fmt.Sprint(c.deploy("hr", true, test.next+", keep: "+test.keep).Refusals)
		if strings.Contains(got, `source: "rows://a"`) != test.refused {
			t.Errorf("%+v: got refusals %s", test, got)
		}
		c.want("hr.in", test.want)
	}
}

func TestDecidedChangeOfAnUnmarkedSourceIsReported(t *testing.T) {
	c := clusterWithRows(t, unmarked)
	declared := c.deploy("hr", true, `in: rows {table: b}, source: "rows://"`)
	c.decide = func(records *Records, r Request) Decision {
		r.Command.RollbackTo = 1
		return Plan(records, r)
	}
	for _, got := range []Decision{declared, c.deploy("hr", true, "in: rows {table: a}")} {
		if len(got.Refusals) > 0 || !strings.Contains(strings.Join(got.Notes, ""), "table changed") {
			t.Errorf("got %+v, want only a note about the table", got)
		}
	}
}

func TestRefusalSaysWhetherToRemoveTheSource(t *testing.T) {
	for _, test := range []struct{ name, before, after, source, advice, onceRemoved string }{
		{"unmarked", unmarked, unmarked, `source: "rows://"`, "remove it", "kept"},
		{"first marks", unmarked, extended, `source: "rows://"`, "remove it", "kept"},
		{"more marks", marked, extended, `source: "rows://a"`, "leave it set", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := clusterWithRows(t, test.before)
			c.binaries = rowsAdapter(test.after)
			const changed = "in: rows {table: a, schema: s, batch: 5}"
			got := fmt.Sprint(c.deploy("hr", true, changed).Refusals)
			if !strings.Contains(got, test.source) || !strings.Contains(got, test.advice) {
				t.Fatalf("got %s, want %s and %q", got, test.source, test.advice)
			}
			c.deploy("hr", true, changed+", "+test.source)
			c.want("hr.in", "kept")
			if refusals := c.deploy("hr", true, changed).Refusals; len(refusals) > 0 {
				t.Fatal(refusals)
			}
			c.want("hr.in", test.onceRemoved)
		})
	}
}
