package sdk

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestOrderedListingHasHeldItemsInPlace(t *testing.T) {
	for ordered, want := range map[bool]string{true: "a b? c d? e", false: "a c e"} {
		race.Synctest(t, func(t *testing.T) {
			var items shared[[]Item]
			f := listing()
			f.list = func(context.Context) ([]Item, error) { return items.get(), nil }
			r := newLocation(t, f.adapter(), &adapterpb.Endpoint{MaxInFlight: 1, Ordered: ordered})
			defer r.end()
			r.lease(time.Hour)
			items.set([]Item{{Key: "a"}, {Key: "b", StableFor: time.Minute}, {Key: "c"}, {Key: "d", Pending: true}, {Key: "e"}})
			r.poll()
			var keys []string
			for _, l := range all(r, (*adapterpb.FromAdapter).GetListing) {
				for _, item := range l.GetHeldBack() {
					keys = append(keys, item.GetKey()+"?")
				}
				for _, item := range l.GetItems() {
					keys = append(keys, item.GetKey())
				}
			}
			if got := strings.Join(keys, " "); got != want {
				t.Errorf("ordered %v: listed %q, want %q", ordered, got, want)
			}
		})
	}
}

func TestChangedItemHoldsItsLaneUntilTheNextListing(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f := listing("a")
		f.open = func(context.Context, Item) (*Content, error) { return nil, Gone(errTest) }
		r := newLocation(t, f.adapter(), &adapterpb.Endpoint{MaxInFlight: 1, Ordered: true})
		defer r.end()
		r.lease(time.Hour)
		for i, want := range []adapterpb.Error_Kind{adapterpb.Error_BUSY, adapterpb.Error_GONE} {
			r.take("a")
			if got := all(r, (*adapterpb.FromAdapter).GetReadFailed)[i].GetError().GetKind(); got != want {
				t.Errorf("read %d failed with %v, want %v", i, got, want)
			}
		}
	})
}
