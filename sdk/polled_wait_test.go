package sdk

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func upload(name, version string) Item {
	return Item{Key: name + version, Context: map[string]string{"ftp.name": name}, StableFor: 30 * time.Second, WaitsAlone: true}
}

func TestUploadDoesNotDelayTheFirstListing(t *testing.T) {
	for supported, want := range map[bool]string{true: "ready", false: "none"} {
		synctest.Test(t, func(t *testing.T) {
			f := listing()
			f.list = func(context.Context) ([]Item, error) { return []Item{upload("a", "1"), {Key: "ready"}}, nil }
			r := newSideOf(t, f.adapter(), &adapterpb.Configure{UnstableKeys: supported, Endpoints: []*adapterpb.Endpoint{
				{Name: "in", Receive: true, Properties: []byte("{}"), MaxInFlight: 1},
			}})
			defer r.end()
			r.lease(time.Hour)
			if got := r.lastKeys(); got != want {
				t.Fatalf("listed %q, want %q", got, want)
			}
			if chunks := all(r, (*adapterpb.FromAdapter).GetListing); supported && !slices.Equal(chunks[0].GetUnstableKeys(), []string{"a1"}) {
				t.Errorf("the listing %v does not report a1 as unstable", chunks)
			}
		})
	}
}

func TestCronPollWaitsOnlyForItsOwnFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var items shared[[]Item]
		f := listing()
		f.list = func(context.Context) ([]Item, error) { return items.get(), nil }
		r := newLocation(t, f.adapter(), &adapterpb.Endpoint{Paused: true})
		defer r.end()
		r.lease(time.Hour)
		items.set([]Item{upload("a", "1")})
		for _, want := range []string{"a2", "a2 late1"} {
			r.poll()
			items.set([]Item{upload("a", "2"), upload("late", "1")})
			time.Sleep(10 * time.Minute)
			if got := r.lastKeys(); got != want {
				t.Errorf("listed %q, want %q", got, want)
			}
		}
	})
}

func TestPauseAfterSlowListings(t *testing.T) {
	for name, c := range map[string]struct {
		listings []time.Duration
		want     time.Duration
	}{
		"a hang":                      {[]time.Duration{0, 4 * time.Minute}, 0},
		"a hang in the first listing": {[]time.Duration{4 * time.Minute}, 0},
		"a large source":              {[]time.Duration{10 * time.Second, 10 * time.Second}, 20 * time.Second},
		"repeated hangs":              {[]time.Duration{4 * time.Minute, 4 * time.Minute}, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			pauses := make(chan time.Duration, 1)
			var ended time.Time
			n := 0
			f := listing()
			f.list = func(context.Context) ([]Item, error) {
				if n < len(c.listings) {
					time.Sleep(c.listings[n])
					ended = time.Now()
				} else if n == len(c.listings) {
					pauses <- time.Since(ended)
				}
				n++
				return nil, nil
			}
			r := newLocation(t, f.adapter(), &adapterpb.Endpoint{PollEveryMs: 1000})
			defer r.end()
			r.lease(time.Hour)
			if got := <-pauses; got != c.want {
				t.Errorf("after %s, polling paused for %v, want %v", name, got, c.want)
			}
		})
	}
}
