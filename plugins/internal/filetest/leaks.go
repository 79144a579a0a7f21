package filetest

import (
	"fmt"
	"testing"

	"github.com/google/uuid"
	"go.uber.org/goleak"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/leaks"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const faultyPolls = 1000

// NoLeaksAfterManyFaults checks that broken connections leave no goroutines, connections or files behind.
// cutAfter returns the number of bytes after which a connection breaks during a poll.
func NoLeaksAfterManyFaults(t *testing.T, start func(*testing.T) Site, cutAfter func(poll int) int) {
	if testing.Short() {
		t.Skip("slow: checks for leaks over many connections")
	}
	before := goleak.IgnoreCurrent()
	t.Run("faults", func(t *testing.T) { // the server stops when the subtest ends
		manyFaults(t, start(t), cutAfter)
	})
	leaks.Check(t, before)
}

func manyFaults(t *testing.T, site Site, cutAfter func(poll int) int) {
	proxy := adaptertest.NewProxy(t, site.Props["address"].(string))
	site.Props = with(site.Props, map[string]any{"address": proxy.Addr})
	source := site.owner(t, 0, nil)
	sink := site.Sink(t, site.Props, envAt(0))
	m := newMessage(t, "content")
	var sent, settled int
	for i := range faultyPolls {
		proxy.CutAfter(int64(cutAfter(i)))
		err := sink.Send(callContext(t), m)
		m.Redelivered = true
		if err == nil {
			sent++
			m = newMessage(t, fmt.Sprint("content ", i))
		}
		if receiveOne(t, source) {
			settled++
		}
	}
	if sent == 0 || settled == 0 || sent == faultyPolls {
		t.Errorf("%d sent and %d settled in %d polls; want both successes and failures", sent, settled, faultyPolls)
	}

	proxy.CutAfter(-1)
	must(t, sink.Send(callContext(t), m))
	for name, item := range site.list(t, source) {
		if err := source.Settle(callContext(t), item); err != nil && !sdk.IsGone(err) {
			t.Errorf("%s: %v", name, err)
		}
	}
	site.wantEmpty(t)
	_ = source.Close() // idle connections may be broken
	_ = sink.Close()
	await.Until(t, "the adapter has closed every connection", func() bool { return proxy.Open() == 0 })
}

// receiveOne reports whether it could list, read and settle an item.
func receiveOne(t *testing.T, source sdk.PolledSource) bool {
	items, err := source.List(callContext(t))
	if err != nil || len(items) == 0 {
		return false
	}
	if _, err := read(t, source, items[0]); err != nil {
		return false
	}
	return source.Settle(callContext(t), items[0]) == nil
}

func newMessage(t *testing.T, content string) *sdk.Message {
	t.Helper()
	id, err := uuid.NewV7()
	must(t, err)
	return &sdk.Message{ID: id.String(), Parts: []sdk.MessagePart{sdk.InlinePart("body", "", []byte(content))}}
}
