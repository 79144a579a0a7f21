package adaptertest

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Item is an item that a location listed or offered.
type Item struct {
	Key     string
	Context map[string]string
	Size    int64
	Kept    bool
}

// Content is the content that a location read for an item.
type Content struct {
	// Context is the item's context plus any properties added during the read.
	Context map[string]string
	Parts   []Part
}

// Message is a message to send to a port.
type Message struct {
	ID          string
	Context     map[string]string
	Parts       []Part
	Redelivered bool
	Attempted   bool
	// DeliveryID defaults to ID.
	DeliveryID string
	// Refusals is the result of [sdk.Message.Refusals].
	Refusals uint32
	// Lookup is the result of [sdk.Message.IsLookup] in a send that wants a response.
	Lookup bool
}

// note records a message from the adapter. The caller must hold mu.
func (h *Handler) note(m *adapterpb.FromAdapter) {
	switch k := m.GetKind().(type) {
	case *adapterpb.FromAdapter_Ready:
		h.ready = k.Ready
	case *adapterpb.FromAdapter_Opened:
		h.answer("open", k.Opened.GetEndpoint(), "", m)
	case *adapterpb.FromAdapter_Closed:
		h.answer("close", k.Closed.GetEndpoint(), "", m)
	case *adapterpb.FromAdapter_Drained:
		h.drained = true
	case *adapterpb.FromAdapter_RequestsFinished:
		h.finished = true
	case *adapterpb.FromAdapter_Pong:
		h.pongs[k.Pong.GetNumber()] = true
	case *adapterpb.FromAdapter_EndpointState:
		name := k.EndpointState.GetEndpoint()
		h.states[name] = append(h.states[name], k.EndpointState)
	case *adapterpb.FromAdapter_Listing:
		h.noteListing(k.Listing)
	case *adapterpb.FromAdapter_Offer:
		h.noteOffer(k.Offer)
	case *adapterpb.FromAdapter_Checkpoint:
		h.noteCheckpoint(k.Checkpoint)
	case *adapterpb.FromAdapter_LeftOut:
		h.leftOut[k.LeftOut.GetLocation()] = k.LeftOut
	case *adapterpb.FromAdapter_Content:
		h.answer("take", k.Content.GetLocation(), k.Content.GetKey(), m)
	case *adapterpb.FromAdapter_ReadFailed:
		h.answer("take", k.ReadFailed.GetLocation(), k.ReadFailed.GetKey(), m)
	case *adapterpb.FromAdapter_Settled:
		s := k.Settled
		if kind := s.GetError().GetKind(); s.GetError() == nil || kind == adapterpb.Error_GONE {
			delete(h.known(h.items, s.GetLocation()), s.GetKey())
		}
		h.answer("settle", s.GetLocation(), s.GetKey(), m)
	case *adapterpb.FromAdapter_Recalled:
		h.answer("recall", k.Recalled.GetLocation(), k.Recalled.GetKey(), m)
	case *adapterpb.FromAdapter_PositionSet:
		h.answer("position", k.PositionSet.GetLocation(), "", m)
	case *adapterpb.FromAdapter_Sent:
		h.answer("send", "", fmt.Sprint(k.Sent.GetCall()), m)
	case *adapterpb.FromAdapter_Probed:
		h.answer("probe", "", fmt.Sprint(k.Probed.GetCall()), m)
	case *adapterpb.FromAdapter_Resolved:
		h.answer("resolve", "", fmt.Sprint(k.Resolved.GetCall()), m)
	}
}

func (h *Handler) noteOffer(o *adapterpb.Offer) {
	location := o.GetLocation()
	key := o.GetItem().GetKey()
	h.known(h.items, location)[key] = o.GetItem()
	h.order[location] = append(h.order[location], key)
	if o.GetItem().GetRequest() != nil {
		h.requests[location] = append(h.requests[location], o)
	}
	delete(h.contents, [2]string{location, key})
	if o.GetContent() != nil {
		h.contents[[2]string{location, key}] = o.GetContent()
	}
}

// noteListing accumulates listing chunks. Any chunk can add items, but only a complete listing
// can remove them.
func (h *Handler) noteListing(l *adapterpb.Listing) {
	partial := h.known(h.partial, l.GetLocation())
	for _, it := range l.GetItems() {
		if it.GetUnopened() {
			continue
		}
		partial[it.GetKey()] = it
		if h.known(h.items, l.GetLocation())[it.GetKey()] == nil {
			h.order[l.GetLocation()] = append(h.order[l.GetLocation()], it.GetKey())
		}
		h.known(h.items, l.GetLocation())[it.GetKey()] = it
	}
	if l.GetFinal() {
		h.items[l.GetLocation()] = partial
		delete(h.partial, l.GetLocation())
		h.listings[l.GetLocation()]++
	}
}

func (h *Handler) known(m map[string]map[string]*adapterpb.Item, location string) map[string]*adapterpb.Item {
	if m[location] == nil {
		m[location] = map[string]*adapterpb.Item{}
	}
	return m[location]
}

func (h *Handler) answer(verb, location, key string, m *adapterpb.FromAdapter) {
	id := verb + "\x00" + location + "\x00" + key
	if !h.waiting[id] {
		h.t.Errorf("the adapter sent a reply without a matching request: %s %s %s", verb, location, key)
		return
	}
	h.answers[id] = m
}

// allowReply accepts the reply to a request that nothing waits for.
func (h *Handler) allowReply(verb, location, key string) {
	h.change(func() { h.waiting[verb+"\x00"+location+"\x00"+key] = true })
}

// ask sends a request, followed by any extra messages, and waits for the reply.
func (h *Handler) ask(verb, location, key string, m *adapterpb.ToAdapter, more ...*adapterpb.ToAdapter) *adapterpb.FromAdapter {
	h.t.Helper()
	id := verb + "\x00" + location + "\x00" + key
	h.mu.Lock()
	h.waiting[id] = true
	delete(h.answers, id)
	h.mu.Unlock()
	h.send(m)
	for _, m := range more {
		h.send(m)
	}
	h.wait(fmt.Sprintf("the reply to %s %s %s", verb, location, key), func() bool { return h.answers[id] != nil })
	h.mu.Lock()
	defer h.mu.Unlock()
	a := h.answers[id]
	delete(h.answers, id)
	delete(h.waiting, id)
	return a
}

// Poll requests a listing from a polled location without waiting for it.
func (h *Handler) Poll(location string) {
	h.send(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Poll{Poll: &adapterpb.Poll{Location: location}}})
}

// List polls a polled location and waits for a complete listing that began after the call.
func (h *Handler) List(location string) []Item {
	h.t.Helper()
	h.mu.Lock()
	// A listing may already be in progress, so wait for the second one.
	seen := h.listings[location]
	h.mu.Unlock()
	for i := 1; i <= 2; i++ {
		h.Poll(location)
		h.wait("a complete listing of "+location, func() bool { return h.listings[location] >= seen+i })
	}
	return h.Items(location)
}

// Items returns the unsettled items that the location has listed or offered, sorted by key.
func (h *Handler) Items(location string) []Item {
	h.mu.Lock()
	defer h.mu.Unlock()
	var out []Item
	for _, key := range slices.Sorted(maps.Keys(h.items[location])) {
		out = append(out, item(h.items[location][key]))
	}
	return out
}

func item(it *adapterpb.Item) Item {
	return Item{Key: it.GetKey(), Context: it.GetContext(), Size: it.GetSize(), Kept: it.GetKept()}
}

// WaitItems waits until the location offers at least n items, and returns them sorted by key.
func (h *Handler) WaitItems(location string, n int) []Item {
	h.t.Helper()
	h.wait(fmt.Sprintf("%d items of %s", n, location), func() bool { return len(h.items[location]) >= n })
	return h.Items(location)
}

// Pause pauses or resumes a location without waiting for the result.
func (h *Handler) Pause(location string, paused bool) {
	h.send(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Pause{Pause: &adapterpb.Pause{Location: location, Paused: paused}}})
}

// WaitStopped waits until the location reports the stopped state, as it does when paused.
func (h *Handler) WaitStopped(location string) {
	h.t.Helper()
	h.wait(location+" to stop", func() bool {
		s := h.states[location]
		return len(s) > 0 && s[len(s)-1].GetState() == adapterpb.EndpointState_STOPPED
	})
}

// awaitPause waits for a pause to take effect. The Go SDK reports that. For an external process,
// a ping only proves that it has read the request.
func (h *Handler) awaitPause(location string) {
	h.t.Helper()
	if h.process == nil {
		h.WaitStopped(location)
		if !h.polls(location) {
			return
		}
	}
	h.Ping()
	h.sleep(quietTime) // a listing may be in progress
}

// Recall requests a suspended item. On success, the item will be offered or listed again; see
// [Handler.WaitItem].
func (h *Handler) Recall(location, key string) error {
	h.t.Helper()
	a := h.ask("recall", location, key, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Recall{Recall: &adapterpb.Recall{
		Location: location, Key: key}}})
	return wireErr(a.GetRecalled().GetError())
}

// WaitItem waits until the location offers the item with this key, and returns it.
func (h *Handler) WaitItem(location, key string) Item {
	h.t.Helper()
	h.wait(fmt.Sprintf("item %s of %s", key, location), func() bool { return h.items[location][key] != nil })
	h.mu.Lock()
	defer h.mu.Unlock()
	return item(h.items[location][key])
}

// polls reports whether the location is polled. The result is valid only after the first
// complete listing.
func (h *Handler) polls(location string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.listings[location] > 0
}

// arrivals returns the keys in the order in which they were listed or offered.
func (h *Handler) arrivals(location string) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.order[location])
}

// cameWithOffer reports whether the content came with the item's latest offer.
func (h *Handler) cameWithOffer(location, key string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.contents[[2]string{location, key}] != nil
}

// Take reads an item, or returns the content that came with its offer. Errors keep the kind that
// the adapter gave them.
func (h *Handler) Take(location, key string) (*Content, error) {
	h.t.Helper()
	h.mu.Lock()
	own := maps.Clone(h.items[location][key].GetContext())
	offered := h.contents[[2]string{location, key}]
	h.mu.Unlock()
	if offered != nil {
		return h.content(own, offered), nil
	}
	dir := filepath.Join(h.spool, fmt.Sprint(h.number()))
	if err := os.Mkdir(dir, 0o700); err != nil {
		h.t.Fatalf("spool: %v", err)
	}
	defer os.RemoveAll(dir)
	a := h.ask("take", location, key, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Take{Take: &adapterpb.Take{
		Location: location, Key: key, SpoolDir: dir, InlineMax: inlineMax, MaxBytes: maxBytes}}})
	if f := a.GetReadFailed(); f != nil {
		if kind := f.GetError().GetKind(); kind == adapterpb.Error_GONE || kind == adapterpb.Error_DISCONNECTED {
			h.change(func() { delete(h.items[location], key) }) // forget it until it is listed or offered again
		}
		return nil, wireErr(f.GetError())
	}
	return h.content(own, a.GetContent()), nil
}

// content combines an item's context with the result of reading it.
func (h *Handler) content(own map[string]string, read *adapterpb.Content) *Content {
	h.t.Helper()
	c := &Content{Context: own}
	if c.Context == nil {
		c.Context = map[string]string{}
	}
	maps.Copy(c.Context, read.GetContext())
	for _, p := range read.GetParts() {
		c.Parts = append(c.Parts, readPart(h.t, p, h.process == nil))
	}
	return c
}

// Settle settles an item with a verdict.
func (h *Handler) Settle(location, key string, v sdk.Verdict) error {
	h.t.Helper()
	a := h.ask("settle", location, key, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Settle{Settle: &adapterpb.Settle{
		Location: location, Key: key, Verdict: adapterpb.Verdict(v)}}})
	return wireErr(a.GetSettled().GetError())
}

// Suspend settles an item as [sdk.Suspended] with a reason.
func (h *Handler) Suspend(location, key, reason string) error {
	h.t.Helper()
	a := h.ask("settle", location, key, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Settle{Settle: &adapterpb.Settle{
		Location: location, Key: key, Verdict: adapterpb.Verdict_VERDICT_SUSPENDED, Reason: reason}}})
	return wireErr(a.GetSettled().GetError())
}

// Send sends a message to a port.
func (h *Handler) Send(port string, m Message) error {
	h.t.Helper()
	n := h.number()
	a := h.ask("send", "", fmt.Sprint(n), &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Send{Send: &adapterpb.Send{
		Call: n, Port: port, Message: h.message(m)}}})
	return wireErr(a.GetSent().GetError())
}

// Probe asks a port whether a message has arrived.
func (h *Handler) Probe(port string, m Message) (sdk.Arrival, error) {
	h.t.Helper()
	n := h.number()
	a := h.ask("probe", "", fmt.Sprint(n), &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Probe{Probe: &adapterpb.Probe{
		Call: n, Port: port, Message: h.message(m)}}})
	return sdk.Arrival(a.GetProbed().GetArrival()), wireErr(a.GetProbed().GetError())
}

// WaitBackingOff waits until the endpoint reports that it is backing off, and returns the reason.
func (h *Handler) WaitBackingOff(endpoint string) string {
	h.t.Helper()
	var why string
	h.wait(endpoint+" to back off", func() bool {
		s := h.states[endpoint]
		if len(s) == 0 || s[len(s)-1].GetState() != adapterpb.EndpointState_BACKING_OFF {
			return false
		}
		why = s[len(s)-1].GetError().GetText()
		return true
	})
	return why
}

// WaitNote waits until a healthy endpoint reports a notice, and returns it; see [sdk.Env.Note].
func (h *Handler) WaitNote(endpoint string) string {
	h.t.Helper()
	var note string
	h.wait(endpoint+" to report a notice", func() bool {
		if s := h.states[endpoint]; len(s) > 0 && s[len(s)-1].GetState() == adapterpb.EndpointState_IDLE {
			note = s[len(s)-1].GetError().GetText()
		}
		return note != ""
	})
	return note
}

// WaitLeftOut waits until the location reports that it skipped the named entry, and returns the
// reason; see [sdk.Omitter].
func (h *Handler) WaitLeftOut(location, name string) string {
	h.t.Helper()
	var reason string
	h.wait(location+" to report that it skipped "+name, func() bool {
		for _, g := range h.leftOut[location].GetGroups() {
			if slices.Contains(g.GetNames(), name) {
				reason = g.GetReason()
			}
		}
		return reason != ""
	})
	return reason
}

// WaitWorking waits until the endpoint is not backing off.
func (h *Handler) WaitWorking(endpoint string) {
	h.t.Helper()
	h.wait(endpoint+" to recover", func() bool {
		s := h.states[endpoint]
		return len(s) == 0 || s[len(s)-1].GetState() != adapterpb.EndpointState_BACKING_OFF
	})
}

// wireErr converts a protocol error to an SDK error.
func wireErr(e *adapterpb.Error) error {
	if e == nil {
		return nil
	}
	err := errors.New(e.GetText())
	if e.GetRefused() {
		err = sdk.Refused(err)
	}
	switch e.GetKind() {
	case adapterpb.Error_PERMANENT:
		return sdk.Permanent(err)
	case adapterpb.Error_DISCONNECTED:
		return sdk.Disconnected(err)
	case adapterpb.Error_GONE:
		return sdk.Gone(err)
	case adapterpb.Error_BUSY:
		return sdk.Busy(err)
	default:
		return err
	}
}

// testLogger returns a logger that writes to the test's output.
func testLogger(t testing.TB) *slog.Logger {
	return slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))
}
