package sdk

import (
	"context"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestReusedKeyIsNotOvertaken(t *testing.T) {
	l := &polled{inOrder: true, complete: true, items: map[string]*entry{}, settled: map[string]bool{"1": true}}
	items := []Item{{Key: "1", Mutable: true}, {Key: "2", Mutable: true}, {Key: "3", Mutable: true}}
	if m := l.mergeLocked(items, time.Now(), false); len(m.offer) != 0 || m.wake == never {
		t.Errorf("%d items overtake the first, and the next listing is in %v", len(m.offer), m.wake)
	}
	clear(l.settled)
	if m := l.mergeLocked(items, time.Now(), false); len(m.offer) != 3 || m.offer[1].held {
		t.Errorf("the next listing offers %d items, want all", len(m.offer))
	}
}

func mutableListing() *fake {
	f := listing()
	f.list = func(context.Context) ([]Item, error) { return []Item{{Key: "a", Mutable: true}}, nil }
	return f
}

func TestMutableItemThatIsGoneKeepsNoPlace(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f := mutableListing()
		f.open = func(context.Context, Item) (*Content, error) { return nil, Gone(errTest) }
		r := newLocation(t, f.adapter(), &adapterpb.Endpoint{PollEveryMs: 10_000, MaxInFlight: 1, Ordered: true})
		r.lease(time.Hour)
		if r.take("a"); r.readFailures() != "a=GONE" {
			t.Errorf("got %s, want a=GONE", r.readFailures())
		}
		r.end()
	})
}

func TestSettleAfterAnUnansweredAttemptIsAmbiguous(t *testing.T) {
	for first, want := range map[error]bool{errTest: false, Unanswered(errTest): true} {
		race.Synctest(t, func(t *testing.T) {
			f := mutableListing()
			f.settle = func(context.Context, Item) (err error) {
				err, first = first, nil
				return err
			}
			r := newSide(t, f.adapter(), 1, "in")
			r.lease(time.Hour)
			r.settle("a")
			time.Sleep(time.Minute)
			if got := all(r, (*adapterpb.FromAdapter).GetSettled); len(got) != 1 || got[0].GetAmbiguous() != want {
				t.Errorf("got %v, want ambiguous: %t", got, want)
			}
			r.end()
		})
	}
}
