package groups

import (
	"strings"
	"testing"
)

func TestPinnedGroupsDoNotPreventShedding(t *testing.T) {
	for _, c := range []struct{ pinned, moving, want string }{
		{want: "ab"},
		{pinned: "ab", want: "cd"},
		{pinned: "abcdefgh"},
		{pinned: "a", moving: "b", want: "c"},
	} {
		var waiting []*group
		for name := range strings.SplitSeq("abcdefgh", "") {
			g := &group{}
			g.tenure.Group = name
			g.draining.Store(name == c.moving)
			waiting = append(waiting, g)
		}
		relief := func(name string) string {
			if strings.Contains(c.pinned+c.moving, name) {
				return ""
			}
			return "node-b"
		}
		got := ""
		for g := range groupsToShed(waiting, relief) {
			got += g.tenure.Group
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
