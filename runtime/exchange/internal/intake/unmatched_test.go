package intake

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestOnlyNewUnmatchedEntriesAreReported(t *testing.T) {
	l := newBacklog(nil, time.Now)
	l.unmatched.belongsElsewhere = func(name string) bool { return name == "a.xml" }
	check := func(first bool, want string, names ...string) {
		t.Helper()
		groups := []*adapterpb.LeftOut_Group{{Code: reasons.Unmatched, Unwanted: true, Count: int64(len(names)), AllNames: names}}
		l.report(groups)
		l.unmatched.update(&adapterpb.LeftOut{First: first, Groups: groups}, time.Now())
		var found []string
		total := 0
		for _, g := range l.summary() {
			total += g.Count
			if g.Code == reasons.NewUnmatched {
				found = g.Names
			}
		}
		if fmt.Sprint(found) != want || total != len(names) {
			t.Errorf("%v: got %v of %d, want %s", names, found, total, want)
		}
	}
	check(true, "[]", "README")
	check(false, "[b.CSV]", "README", "a.xml", "b.CSV")
	check(true, "[b.CSV c.CSV]", "README", "b.CSV", "c.CSV") // the adapter has restarted
	l = newBacklog(l.Oldest(time.Now().Add(-time.Hour)), time.Now)
	check(true, "[b.CSV c.CSV]", "README", "a.xml", "b.CSV", "c.CSV")
	check(false, "[]", "README")
}
