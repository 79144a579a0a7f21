package formula

import "testing"

func TestFormulas(t *testing.T) {
	for _, c := range []struct {
		text, escaped string
		active        bool
	}{
		{"=1+1", "'=1+1", true},
		{"=A1", "'=A1", true},
		{"＝1", "'＝1", true},
		{" \u200b\"= B2", " \u200b\"'= B2", true},
		{"a;=1;b,=2", "a;'=1;b,'=2", true},
		{"a\n@SUM(A1)", "a\n'@SUM(A1)", true},
		{"-1+\nLOG10(A1)", "'-1+\nLOG10(A1)", true},
		{"+2+prog|'x'!A0", "'+2+prog|'x'!A0", true},
		{"=#N/A&SUM(A1)", "'=#N/A&SUM(A1)", true},
		{`- 2 box(es)&LEN("a")`, `'- 2 box(es)&LEN("a")`, true},
		{"-LEN( T(a))", "'-LEN( T(a))", true},
		{"-LEN(a", "'-LEN(a", true},

		{"- 2 box(es) damaged", "'- 2 box(es) damaged", false},
		{"Note, +1 Stück(für Müller)", "Note, '+1 Stück(für Müller)", false},
		{"@ann", "'@ann", false},
		{"- none (yet)", "'- none (yet)", false},
		{"=> see note", "'=> see note", false},
		{"-12.50 EUR", "'-12.50 EUR", false},
		{"To do:\n- call\nsend file(s)", "To do:\n'- call\nsend file(s)", false},

		{"-12.50", "-12.50", false},
		{"-1.234,50", "-1.234,50", false},
		{"-1e-7", "-1e-7", false},
		{"+49 (0)30/123-45", "+49 (0)30/123-45", false},
		{"-", "-", false},
		{"a=b+f(c)@example.com", "a=b+f(c)@example.com", false},
	} {
		if got := Escape(c.text); got != c.escaped || IsActive(c.text) != c.active {
			t.Errorf("%q: escaped to %q, active %v; want %q, %v", c.text, got, IsActive(c.text), c.escaped, c.active)
		}
	}
}
