package sdk

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestConfirmingListingOffersNothingAndKeepsTheSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing("a")
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(time.Hour)
		time.Sleep(9 * time.Second)
		r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Poll{Poll: &adapterpb.Poll{Location: "in", Confirm: true}}})
		synctest.Wait()
		listings := all(r, (*adapterpb.FromAdapter).GetListing)[1:]
		if len(listings) != 2 || !slices.Equal(listings[0].GetUnstableKeys(), []string{"a"}) || !listings[1].GetConfirming() || r.lastKeys() != "" {
			t.Errorf("got %v, want only the key of a", listings)
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if got := r.lastKeys(); got != "a" {
			t.Errorf("listed %q at the usual time, want a", got)
		}
		r.end()
	})
}

// The runtime would take the item for gone, and deliver it again once it is stable.
func TestItemThatAPowerCutBringsBackIsListedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var items shared[[]Item]
		var down shared[bool]
		file := []Item{{Key: "a", StableFor: time.Second}}
		items.set(file)
		f := listing()
		f.list = func(context.Context) ([]Item, error) {
			if down.get() {
				return nil, Disconnected(errors.New("no route to host"))
			}
			return items.get(), nil
		}
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(24 * time.Hour)
		time.Sleep(2 * time.Second)
		r.settle("a")
		items.set(nil)
		time.Sleep(25 * time.Second)
		down.set(true)
		time.Sleep(time.Hour)
		before := len(all(r, (*adapterpb.FromAdapter).GetListing))
		items.set(file)
		down.set(false)
		time.Sleep(2 * time.Minute)
		if first := all(r, (*adapterpb.FromAdapter).GetListing)[before]; len(first.GetItems()) != 1 {
			t.Errorf("the first listing after the outage is %v, want a", first)
		}
		r.end()
	})
}
