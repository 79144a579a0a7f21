package tracecontext

import (
	"strings"
	"testing"
)

const valid = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

var cases = []struct{ parent, state, wantParent, wantState string }{
	{" " + valid, "a=1 , ,t@v=x y", valid, "a=1,t@v=x y"},
	{"01" + valid[2:] + "-more", "", "01" + valid[2:] + "-more", ""},
	{valid, "a=1\r\nBcc: x", valid, ""},
	{valid, "a=1,A=2", valid, ""},
	{valid, strings.Repeat("a=1,", 40), valid, strings.Repeat("a=1,", 31) + "a=1"},
	{valid, "a=1," + strings.Repeat("k", 256) + "=" + strings.Repeat("v", 256), valid, "a=1"},
	{valid + "-more", "a=1", "", ""},
	{valid + "\n", "", "", ""},
	{"ff" + valid[2:], "", "", ""},
	{strings.ToUpper(valid), "", "", ""},
	{"00-" + strings.Repeat("0", 32) + valid[35:], "", "", ""},
	{valid[:36] + strings.Repeat("0", 16) + "-01", "", "", ""},
	{"", "a=1", "", ""},
}

func TestSetKeepsOnlyValidValues(t *testing.T) {
	for _, c := range cases {
		got := map[string]string{ParentProperty: "old", StateProperty: "old"}
		if Set(got, c.parent, c.state); got[ParentProperty] != c.wantParent || got[StateProperty] != c.wantState {
			t.Errorf("%q, %q: got %q", c.parent, c.state, got)
		}
	}
}

func FuzzSet(f *testing.F) {
	for _, c := range cases {
		f.Add(c.parent, c.state)
	}
	f.Fuzz(func(t *testing.T, parent, state string) {
		got := map[string]string{}
		Set(got, parent, state)
		parent, state = Get(got)
		if parent != got[ParentProperty] || state != got[StateProperty] || len(state) > maxStateBytes ||
			strings.ContainsFunc(parent+state, func(r rune) bool { return r < ' ' || r > '~' }) {
			t.Fatalf("set %q, got %q and %q", got, parent, state)
		}
	})
}
