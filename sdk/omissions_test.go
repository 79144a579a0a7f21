package sdk

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// fakeOmitter is a source that skips entries.
type fakeOmitter struct {
	*fake
	mu   sync.Mutex
	left []Omission
}

func (s *fakeOmitter) leave(left ...Omission) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.left = left
}

func (s *fakeOmitter) Omitted() iter.Seq[Omission] {
	return func(yield func(Omission) bool) {
		s.mu.Lock()
		left := s.left
		s.mu.Unlock()
		for _, x := range left {
			if !yield(x) {
				return
			}
		}
	}
}

// leftText summarizes the last LeftOut report: reason, count, age and names.
func (r *runtimeSide) leftText(now time.Time) string {
	all := all(r, (*adapterpb.FromAdapter).GetLeftOut)
	if len(all) == 0 {
		return "none"
	}
	var out []string
	for _, g := range all[len(all)-1].GetGroups() {
		words := strings.Fields(g.GetReason())
		out = append(out, fmt.Sprintf("%s %d %v %v", words[0], g.GetCount(), now.Sub(time.UnixMilli(g.GetSinceMs())).Round(time.Second), g.GetNames()))
	}
	return strings.Join(out, "; ")
}

// Some servers report the current time for every file, so each listing has a new key and the
// file never becomes stable.
func TestNeverStableFileIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing()
		f.list = func(context.Context) ([]Item, error) {
			now := time.Now().String()
			return []Item{{Key: "a.edi|" + now, StableFor: 5 * time.Second, Context: map[string]string{"ftp.name": "a.edi", "ftp.path": "in/a.edi"}}}, nil
		}
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(24 * time.Hour)
		time.Sleep(time.Hour)
		synctest.Wait()
		if got := r.leftText(time.Now()); got != "not 1 1h0m0s [in/a.edi]" {
			t.Errorf("reported %q", got)
		}
		reason := all(r, (*adapterpb.FromAdapter).GetLeftOut)[0].GetGroups()[0].GetReason()
		if !strings.HasPrefix(reason, "not the same for ") {
			t.Errorf("reason %q lacks the prefix that the runtime matches", reason)
		}
		r.end()
	})
}

func TestOmissionsAreReportedOnlyOnChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeOmitter{fake: listing("a")}
		a := Adapter{Receive: Polled(func(context.Context, struct{}, Env) (PolledSource, error) { return f, nil })}
		r := newSide(t, a, 1, "in")
		first := Omission{Name: "x.part", Reason: "unfinished"}
		f.leave(first)
		r.lease(24 * time.Hour)
		time.Sleep(5*time.Minute + 5*time.Second)
		f.leave(first, Omission{Name: "b.part", Reason: "unfinished"}, Omission{Name: "readme", Reason: "pattern", Unwanted: true})
		time.Sleep(5 * time.Minute)
		synctest.Wait()
		if got := r.leftText(time.Now()); got != "unfinished 2 10m5s [x.part b.part]; pattern 1 4m55s [readme]" {
			t.Errorf("reported %q", got)
		}
		f.leave()
		time.Sleep(time.Minute)
		synctest.Wait()
		if got, n := r.leftText(time.Now()), len(all(r, (*adapterpb.FromAdapter).GetLeftOut)); got != "" || n != 3 {
			t.Errorf("%d reports, the last one %q; want 3, the last one empty", n, got)
		}
		r.end()
	})
}
