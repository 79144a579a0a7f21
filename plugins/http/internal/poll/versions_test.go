package poll

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// listOf serves the records that are stored in the returned value.
func listOf(t *testing.T) (settings object, records *atomic.Value) {
	records = new(atomic.Value)
	url := serve(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"data":[%s]}`, records.Load()) })
	return unpaged(url), records
}

func (l *location) keys() (keys []string) {
	l.t.Helper()
	for _, item := range l.items() {
		keys = append(keys, item.Key)
	}
	return keys
}

func TestOnlyAChangeMakesANewVersion(t *testing.T) {
	long := strings.Repeat("x", 1<<17)
	first := `{"id":1,"a":[1,2],"b":"` + long + `","meta":{"now":1}}`
	for second, wantNew := range map[string]bool{
		`{"meta": {"now": {"x": 2}}, "b": "` + long + `", "a": [1, 2], "id": 1}`: false,

		strings.Replace(first, `"now":1`, "", 1):            false,
		strings.Replace(first, "[1,2]", "[2,1]", 1):         true,
		strings.Replace(first, `x"`, `y"`, 1):               true,
		strings.Replace(first, `"now"`, `"then"`, 1):        true,
		strings.Replace(first, `"b"`, `"c":null,"b"`, 1):    true,
		strings.Replace(first, "[1,2]", `{"0":1,"1":2}`, 1): true,
	} {
		settings, records := listOf(t)
		settings["volatile"] = []string{"meta.now"}
		records.Store(first)
		l := start(t, settings)
		before := l.items()[0]
		records.Store(second)
		l.failOver()
		after := l.items()[0]
		if (after.Key != before.Key) != wantNew || after.Record != before.Record || l.read(after) != second {
			t.Errorf("%.60s: got %+v after %+v", second, after, before)
		}
		if !wantNew {
			continue
		}
		if _, err := l.Open(t.Context(), before); !sdk.IsGone(err) {
			t.Errorf("opening the old version returned %v", err)
		}
	}
}

func TestUpgradeKeepsTheKeysOfDeliveredRecords(t *testing.T) {
	settings, records := listOf(t)
	records.Store(strings.Join(ids(1, maxRecords), ","))
	l := start(t, settings)
	// With the race detector on a busy machine, this poll can outlast one call of List.
	l.listWait = 5 * time.Minute
	prefix := keyPrefix(l.p.URL)
	l.position = fmt.Appendf(nil, `{}{"path":%q,"prefix":%[1]q}`, prefix)
	for i, key := range l.keys() {
		if key != fmt.Sprint(prefix, i+1) {
			t.Fatalf("record %d has the key %s", i+1, key)
		}
	}
	if len(l.position) > sdk.MaxCheckpoint {
		t.Errorf("the position has %d bytes", len(l.position))
	}
	must(0, l.SetPosition(t.Context(), atCurrent))
	records.Store(`{"id":1},{"id":2,"status":"canceled"}`)
	if got := l.keys(); got[0] != prefix+"1" || !strings.HasPrefix(got[1], prefix+"2@") {
		t.Errorf("got the keys %q", got)
	}
}

func TestRecordsWithAClockNeedVolatile(t *testing.T) {
	for _, c := range []struct {
		volatile []string
		wantNew  bool
	}{{[]string{"now"}, false}, {[]string{"$"}, false}, {[]string{}, true}} {
		settings, records := listOf(t)
		tick := func(now int) {
			records.Store(strings.ReplaceAll(strings.Join(ids(1, minSample), ","), "}", fmt.Sprintf(`,"now":%d}`, now)))
		}
		tick(1)
		l := start(t, settings)
		before := l.keys()
		tick(2)
		l.fails("under volatile")
		l.failOver()
		l.fails("under volatile")
		settings["volatile"] = c.volatile
		l.failOver()
		for now := 3; now < 5; now++ {
			tick(now)
			if got := l.keys(); slices.Equal(got, before) == c.wantNew {
				t.Errorf("volatile %q: got the keys %q after %q", c.volatile, got, before)
			}
		}
	}
}

func TestAllRecordsMayChangeOnceSomeHaveBeenStable(t *testing.T) {
	settings, records := listOf(t)
	all := strings.Join(ids(1, minSample), ",")
	records.Store(all)
	l := start(t, settings)
	l.items()
	l.items()
	records.Store(strings.ReplaceAll(all, "}", `,"paid":true}`))
	if got := l.keys(); !strings.Contains(got[0], "@") {
		t.Errorf("got the keys %q", got)
	}
}
