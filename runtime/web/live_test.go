package web

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// recovering is an estate whose alerts clear when the test says so.
type recovering struct {
	*estate

	recovered atomic.Bool
}

func (r *recovering) Status(context.Context) (*api.Status, error) {
	s := r.status
	if r.recovered.Load() {
		s.Attention = nil
	}
	return &s, nil
}

func TestPageUpdatesItself(t *testing.T) {
	t.Parallel() // mostly waits for updates
	b, r := chromium.Start(t), &recovering{estate: newEstate(0)}
	b.Open(serveBackend(t, r) + "/locations/payments")
	b.Run("document.querySelector('#settings').open = true")
	r.recovered.Store(true)
	b.Run("import('/assets/live.js').then((m) => m.soon())")
	b.Await("!document.querySelector('.attention, nav .count')")
	if b.Run("document.querySelector('#settings').open") != true {
		t.Error("the update has closed the settings")
	}
}

// eventful is a cluster whose events never pause.
type eventful struct{ *recovering }

func (eventful) FollowEvents(ctx context.Context, after uint64, emit func(api.Event) error) error {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for ; ctx.Err() == nil; <-tick.C {
		after++
		if err := emit(api.Event{Index: after, Kind: "deployed"}); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func TestPageUpdatesWhileEventsKeepArriving(t *testing.T) {
	t.Parallel() // mostly waits for updates
	b, e := chromium.Start(t), eventful{&recovering{estate: newEstate(0)}}
	b.Open(serveBackend(t, e) + "/alerts")
	e.recovered.Store(true)
	b.Await("document.querySelector('nav .count') === null")
	e.recovered.Store(false)
	b.Await("document.querySelector('nav .count') !== null")
}

func TestUpdatesKeepInputAndNeverStopUnnoticed(t *testing.T) {
	t.Parallel() // mostly waits for updates
	b, r := chromium.Start(t), &recovering{estate: newEstate(0)}
	node := serveBackend(t, r)
	b.Open(node + "/messages")
	b.Call("Input.dispatchKeyEvent", map[string]any{"type": "keyDown", "key": "Tab", "windowsVirtualKeyCode": 9}, nil)
	b.Await("document.activeElement.matches('.skip')")
	b.Run("globalThis.box = document.querySelector('[name=chosen]'); box.click(); document.querySelector('main [name=text]').focus()")
	b.Call("Input.insertText", map[string]any{"text": "half typed"}, nil)
	r.recovered.Store(true)
	awaitUpdate(b)
	b.Await("!document.querySelector('nav .count') && document.activeElement.value === 'half typed' && box.isConnected && box.checked")

	// The focus stays with its object when rows change places.
	b.Open(node + "/ports?sort=name")
	b.Run("document.querySelector('[data-post*=rejects]').focus(); history.replaceState(null, '', '?sort=-name')")
	awaitUpdate(b)
	b.Await("[...document.querySelectorAll('tbody th a')].slice(0, 3).map((a) => a.text).join() === 'warehouse,rejects,order-intake'")
	b.Run("document.activeElement.click()")
	b.Await("notice.textContent === 'Done.' && document.activeElement.matches('[data-post*=rejects]')")

	b.Run("globalThis.working = fetch; live.click()")
	b.Await("stale.innerText.includes('paused')")
	b.Run("globalThis.fetch = () => Promise.reject(); live.click()")
	b.Await("stale.innerText.includes('not responding')")
	b.Run("globalThis.fetch = working")
	awaitUpdate(b)
	b.Await("stale.innerText === ''")
}

func TestCommandsWorkWithManyTabs(t *testing.T) {
	b := chromium.Start(t)
	b.Open(serveBackend(t, newEstate(0)) + "/ports")
	b.Run("globalThis.tabs = []")
	for range 7 {
		b.Call("Runtime.evaluate", map[string]any{"expression": "tabs.push(open('/alerts'))", "userGesture": true}, nil)
		b.Await("tabs.at(-1).document.documentElement.classList.contains('scripted')")
	}
	b.Run("document.querySelector('[data-post]').click()")
	b.Await("notice.textContent === 'Done.'")
}

func TestChartRangeAndSortingAcrossPages(t *testing.T) {
	b, node := chromium.Start(t), serveBackend(t, newEstate(150))
	now := time.Now()
	at := func(hours time.Duration) string { return now.UTC().Add(-hours * time.Hour).Format("2006-01-02T15:00") }
	from, until := at(5), at(3)
	b.Open(node + "/ports/erp-inbox?from=" + from + "&until=" + until)
	b.Await("document.querySelector('.chart .bar').children.length === 8 && document.querySelector('.chart').querySelectorAll('[text-anchor=end]').length >= 3")
	b.Open(node + "/ports/erp-inbox?from=" + until + "&until=" + from)
	b.Await("traffic.innerText.includes('must end after')")
	b.Open(node + "/ports?sort=-name")
	b.Await("[...document.querySelectorAll('tbody th a')].some((a) => a.text === 'partner-149-out')")
}
