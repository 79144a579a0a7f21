package redeploy

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// handover is how long an owner may keep using the previous deployment on a busy machine.
const handover = 15 * time.Second

// verify checks that every item arrived once at each outlet that was configured when it left its
// source, unless the operator decided otherwise.
func verify(w *world, history []version, gaveUp map[string][]bool) (problems []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for item, feed := range w.put {
		var got []int
		for outlet := range outlets {
			switch n := w.arrived[outlet][item]; {
			case n > 1:
				problems = append(problems, fmt.Sprintf("%s arrived %d times at %s", item, n, outletNames[outlet]))
				fallthrough
			case n == 1 || gaveUp[item] != nil && gaveUp[item][outlet]:
				got = append(got, outlet)
			}
		}
		if !enough(got, feed, w.removed[item], history) {
			problems = append(problems, fmt.Sprintf("%s left its source but reached only %v", item, got))
		}
	}
	for outlet := range outlets {
		for item := range w.arrived[outlet] {
			if _, known := w.put[item]; !known {
				problems = append(problems, fmt.Sprintf("%q arrived at %s but was never an input", item, outletNames[outlet]))
			}
		}
	}
	slices.Sort(problems)
	return problems
}

// enough reports whether got covers the feed's outlets in a deployment that was active at the
// removal time. Only FTP feeds record that time; for other feeds, any deployment counts.
func enough(got []int, feed int, removed time.Time, history []version) bool {
	for i, v := range history {
		over := i+1 < len(history) && history[i+1].at.Add(handover).Before(removed)
		if !removed.IsZero() && (over || v.at.After(removed)) || v.plan.Feeds[feed].Out {
			continue
		}
		if !slices.ContainsFunc(v.plan.Feeds[feed].To, func(outlet int) bool { return !slices.Contains(got, outlet) }) {
			return true
		}
	}
	return false
}

func TestVerifyDetectsLossAndDuplicates(t *testing.T) {
	start := time.Now()
	both, first := firstPlan(), firstPlan()
	first.Feeds[orders].To = []int{0}
	history := []version{{first, start}, {both, start.Add(time.Minute)}}
	for name, test := range map[string]struct {
		arrived [outlets]int
		removed time.Duration
		gaveUp  []bool
		want    string
	}{
		"arrived":                   {arrived: [outlets]int{1, 1}, removed: time.Hour},
		"by the first deployment":   {arrived: [outlets]int{1, 0}, removed: time.Second},
		"missing a current port":    {arrived: [outlets]int{1, 0}, removed: time.Hour, want: "only"},
		"discarded by the operator": {arrived: [outlets]int{1, 0}, removed: time.Hour, gaveUp: []bool{false, true}},
		"lost":                      {removed: time.Second, want: "only"},
		"duplicated":                {arrived: [outlets]int{1, 2}, removed: time.Hour, want: "2 times"},
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{put: map[string]int{"one": orders}, removed: map[string]time.Time{"one": start.Add(test.removed)}}
			for outlet, n := range test.arrived {
				w.arrived[outlet] = map[string]int{"one": n}
			}
			got := strings.Join(verify(w, history, map[string][]bool{"one": test.gaveUp}), "; ")
			if test.want == "" && got != "" || !strings.Contains(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
