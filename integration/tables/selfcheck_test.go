//go:build linux

package tables

import (
	"slices"
	"strings"
	"testing"
)

func TestOracle(t *testing.T) {
	v1, v2 := version{1, 1}, version{1, 2}
	edited, late := change{op: edit, from: v1, to: v2, wasPending: true}, change{op: edit, from: v1, to: v2, wasPending: true, late: true}
	for name, test := range map[string]struct {
		change  change
		arrived []version
		reports reports
		want    string
	}{
		"both versions":           {edited, []version{v1, v2}, reports{}, ""},
		"only the final version":  {edited, []version{v2}, reports{}, ""},
		"only the old version":    {edited, []version{v1}, reports{}, "missing"},
		"consumed, not delivered": {change{op: edit, from: v1, to: v2}, []version{v2}, reports{}, "missing"},
		"deleted while pending":   {change{op: remove, from: v1, to: v2, wasPending: true}, nil, reports{}, ""},
		"reset":                   {change{op: reset, from: v1, to: v1}, []version{v1, v1}, reports{}, ""},
		"reset ignored":           {change{op: reset, from: v1, to: v1}, []version{v1}, reports{}, "missing"},
		"reset with an alert":     {change{op: reset, from: v1, to: v1}, []version{v1}, reports{stayed: []string{"t-id=1"}}, "missing"},
		"reset while pending":     {change{op: reset, from: v1, to: v1, wasPending: true}, []version{v1, v1}, reports{}, "duplicated"},
		"reported duplicate":      {edited, []version{v2, v2}, reports{duplicates: []string{"t-id=1"}}, ""},
		"another row's report":    {edited, []version{v2, v2}, reports{duplicates: []string{"t-id=11"}}, "duplicated"},
		"late without an alert":   {late, nil, reports{}, "missing"},
		"late with an alert":      {late, nil, reports{gap: true}, ""},
		"on time with an alert":   {edited, nil, reports{gap: true}, "missing"},
		"reported change":         {edited, []version{v1}, reports{changed: []string{"t:id=1"}}, ""},
		"another row's change":    {edited, []version{v1}, reports{changed: []string{"t:id=11"}}, "missing"},
		"repeat after a change":   {edited, []version{v2, v2}, reports{changed: []string{"t:id=1"}}, "duplicated"},
		"never committed":         {edited, []version{v2, {1, 3}}, reports{}, "uncommitted"},
	} {
		h := history{changes: []change{{op: insert, to: v1}, test.change}}
		for _, v := range test.arrived {
			h.arrived(folderPort, "message_"+v.String(), v.String())
			h.arrived(servicePort, "message", v.String())
		}
		found := h.judge(test.reports)
		if (len(found) == 0) != (test.want == "") || slices.ContainsFunc(found, func(s string) bool { return !strings.HasPrefix(s, test.want) }) {
			t.Errorf("%s: got %q, want %q", name, found, test.want)
		}
	}
}

func TestOracleExcusesOnlyAReportedResetAfterACrash(t *testing.T) {
	v := version{1, 1}
	again := change{op: reset, from: v, to: v}
	h := history{changes: []change{{op: insert, to: v, interrupted: true}, again, again}}
	for copies, valid := range []bool{false, false, true, true, false} {
		if found := h.judge(reports{inferred: []string{"another"}}); (len(found) == 0) != (copies == 3) {
			t.Errorf("%d copies without a report: got %q", copies, found)
		}
		if found := h.judge(reports{inferred: []string{"message", "message"}}); (len(found) == 0) != valid {
			t.Errorf("%d copies: got %q, want valid: %t", copies, found, valid)
		}
		if found := h.judge(reports{stayed: []string{"t-id=1"}}); (len(found) == 0) != valid {
			t.Errorf("%d copies with an alert: got %q, want valid: %t", copies, found, valid)
		}
		h.arrived(folderPort, "message", v.String())
		h.arrived(servicePort, "message", v.String())
	}
}

func TestOracleComparesPropertiesWithContent(t *testing.T) {
	var h history
	if h.arrived(folderPort, "message_row1v1", "row1v2"); len(h.garbled) != 1 {
		t.Errorf("got %q, want one violation", h.garbled)
	}
}
