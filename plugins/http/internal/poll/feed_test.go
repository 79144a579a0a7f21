package poll

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/sdk"
)

// Between any two requests, the server may add rows, delete delivered ones, or fail.
func TestFeedDeliversEveryRecordOnce(t *testing.T) {
	seeds := testsize.Pick(t, 1, uint64(8))
	for style := range styles {
		for seed := range seeds {
			t.Run(fmt.Sprint(style, seed), func(t *testing.T) { runFeed(t, style, seed) })
		}
	}
}

func runFeed(t *testing.T, style string, seed uint64) {
	server, client := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
	a, settled, listed := &api{size: 1 + client.IntN(6)}, map[int]bool{}, 0
	a.grow(client.IntN(40))
	a.before = func() int {
		switch n := server.IntN(40); {
		case n < 4 && a.last < 90:
			a.grow(server.IntN(8))
		case n < 8:
			a.rows = slices.DeleteFunc(a.rows, func(r row) bool { return settled[r.ID] && r.ID%10 != 0 && server.IntN(6) == 0 })
		case n == 8:
			return http.StatusBadGateway
		}
		return 0
	}
	l := start(t, paged(serve(t, a.ServeHTTP), style, true))
	for round := range 36 {
		calm := round >= 28
		if l.saveErr = nil; calm {
			a.with(func() { a.before = nil })
		} else if n := client.IntN(10); n < 2 {
			l.failOver()
		} else if n == 2 {
			l.saveErr = errors.New("no quorum")
		}
		items, err := l.List(t.Context())
		if l.saveErr = nil; calm && err != nil {
			t.Fatal(err)
		}
		for _, item := range items {
			id := must(strconv.Atoi(item.Context[keyProperty]))
			if settled[id] || id > listed+1 || l.read(item) != ids(id, id)[0] {
				t.Fatalf("record %d is duplicated, out of order after %d, or altered; position %s", id, listed, l.position)
			}
			if listed = max(listed, id); calm || id != 3 && client.IntN(3) > 0 {
				must(0, l.Settle(t.Context(), item))
				a.with(func() { settled[id] = true })
			}
		}
	}
	if len(settled) != a.last || strings.Contains(string(l.position), "inserted") {
		t.Fatalf("delivered %d of %d records; position %s", len(settled), a.last, l.position)
	}
}

func TestFeedPassesASuspendedRecordWithoutRereading(t *testing.T) {
	for style := range styles {
		a := &api{size: 5}
		a.grow(102)
		l := start(t, paged(serve(t, a.ServeHTTP), style, true))
		for range 7 {
			for _, item := range l.items()[1:] {
				must(0, l.Settle(t.Context(), item))
			}
		}
		l.failOver()
		a.with(func() { a.requests = 0 })
		if l.delivers(ids(1, 1)...); a.requests > 3 || len(l.position) > 280 {
			t.Errorf("%s: %d requests; position %s", style, a.requests, l.position)
		}
	}
}

func TestFeedAfterChanges(t *testing.T) {
	for name, check := range map[string]func(*api, *location){
		"rotated key": func(a *api, l *location) {
			l.settings["url"] = fmt.Sprint(l.settings["url"], "2")
			l.failOver()
			if l.delivers(ids(39, 40)...); strings.Contains(string(l.position), "hunter") {
				l.t.Errorf("the position has the key: %s", l.position)
			}
		},
		"new filter": func(a *api, l *location) {
			l.settings["url"] = fmt.Sprint(l.settings["url"], "&state=all")
			l.failOver()
			l.fails("has changed")
			must(0, l.SetPosition(l.t.Context(), "current"))
			l.delivers(ids(39, 40)...)
		},
		"earlier position": func(a *api, l *location) {
			for _, invalid := range []string{"8", "page=8", "page=//127.0.0.1/"} {
				if l.SetPosition(l.t.Context(), invalid) == nil {
					l.t.Errorf("%s was accepted", invalid)
				}
			}
			before := l.items()[0]
			if must(0, l.SetPosition(l.t.Context(), "page=?page=8")); l.items()[0].Key != before.Key {
				l.t.Error("an undelivered record has a new key")
			}
			l.delivers(append(ids(39, 40), ids(36, 38)...)...)
		},
		"resume removed": func(a *api, l *location) {
			l.settings["paging"] = styles["link"]
			l.failOver()
			l.fails("paging.resume")
			must(0, l.SetPosition(l.t.Context(), "start"))
			l.delivers(ids(1, 40)...)
		},
		"briefly empty": func(a *api, l *location) {
			rows := a.rows
			a.with(func() { a.rows = nil })
			l.delivers()
			a.with(func() { a.rows = rows })
			l.delivers(ids(39, 40)...)
		},
		"restored server": func(a *api, l *location) {
			a.with(func() { a.rows = a.rows[:5] })
			l.fails("no longer lists any")
		},
		"late record": func(a *api, l *location) {
			a.with(func() { a.rows = slices.Insert(a.rows, 32, row{ID: 99}) })
			l.delivers(append(ids(99, 99), ids(39, 40)...)...)
		},
		"newest first": func(a *api, l *location) {
			a.with(func() { a.rows = slices.Insert(a.rows, 0, row{ID: 99}) })
			l.warns("inserted records")
		},
		"record before the recent ones": func(a *api, l *location) {
			l.delivers(ids(39, 40)...)
			a.with(func() { a.rows = slices.Insert(a.rows, 3, row{ID: 99}) })
			l.warns("inserted records")
		},
		"undelivered record vanishes": func(a *api, l *location) {
			l.items()
			l.failOver()
			a.with(func() { a.rows = a.rows[:39] })
			l.delivers(ids(39, 39)...)
			a.with(func() { a.rows = a.rows[:40] })
			l.delivers(ids(40, 40)...)
		},
		"vanished record is reported": func(a *api, l *location) {
			l.items()
			l.failOver()
			a.with(func() { a.rows = a.rows[:39] })
			l.items()
			l.warns("such as 40")
		},
		"backlog at a fixed time": func(a *api, l *location) {
			a.with(func() { a.grow(100) })
			if l.reader.(*feed).env.PollEvery = 0; !errors.Is(l.fails("more records"), sdk.ErrTruncatedInOrder) {
				l.t.Error("the records that were read are unusable")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := &api{size: 5}
			a.grow(38)
			l := start(t, paged(serve(t, a.ServeHTTP)+"/orders?api_key=hunter", "link", true))
			l.delivers(ids(1, 20)...)
			l.delivers(ids(21, 38)...)
			a.with(func() { a.grow(2) })
			check(a, l)
		})
	}
}

func TestFeedHasMoreUntilItsBacklogEnds(t *testing.T) {
	const backlog = 50
	for style := range styles {
		a := &api{size: 5}
		a.grow(backlog)
		l := start(t, paged(serve(t, a.ServeHTTP), style, true))
		delivered := len(l.deliver())
		for polls := 0; l.HasMore() && polls < backlog; polls++ {
			delivered += len(l.deliver())
		}
		if delivered != backlog || l.HasMore() {
			t.Errorf("%s: the backlog ended after %d of %d records", style, delivered, backlog)
		}
	}
}
