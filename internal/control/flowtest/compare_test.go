package flowtest

import (
	"strings"
	"testing"
)

func outputsOf(list string) *outputs {
	o := newOutputs()
	for entry := range strings.SplitSeq(list, ",") {
		path, content, _ := strings.Cut(entry, "=")
		o.add(path, strings.NewReader(content))
	}
	return o
}

func TestCompare(t *testing.T) {
	for _, c := range []struct {
		Settings
		want, got, difference string
	}{
		{Settings{}, "p/a=1", "q/a=1", "missing: p/a;unexpected: q/a"},
		{Settings{}, "p/a=", "p/a=,p/a=", "unexpected: p/a~2"},
		{Settings{}, "p/a=1\n2\n", "p/a=1\n2\r\n", "different: p/a, line 2\n  want: \"2\\n\"\n  got:  \"2\\r\\n\""},
		{Settings{}, "p/a=1\n", "p/a=1\n2", "different: p/a, line 2\n  want: (end of content)\n  got:  2"},
		{Settings{}, "_suspended/a=no route\n", "_suspended/a=no route matches", ""},
		{Settings{Content: Any}, "p/a=1,_dropped/b=x", "p/a=2,_dropped/b=y", "different reason: _dropped/b\n  want: x\n  got:  y"},
		{Settings{Names: Any}, "p/a=1,p/b=2,p/c=2", "p/x=2,p/y=1", "missing: p/c"},
		{Settings{Content: Canonical}, "p/a=<a> <b>1</b></a>", "p/a=<a><b>2</b></a>", "different: p/a\n  want: /a/b = \"1\"\n  got:  /a/b = \"2\""},
		{Settings{Content: Canonical}, "p/a=x", "p/a=y", "different: p/a, line 1\n  want: x\n  got:  y"},
	} {
		if got := strings.Join(testCase{Settings: c.Settings}.compare(outputsOf(c.want), outputsOf(c.got)), ";"); got != c.difference {
			t.Errorf("%+v: got\n%s", c, got)
		}
	}
}
