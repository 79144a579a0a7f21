package adaptertest

import (
	"bytes"
	"maps"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// port is the send port's name in all checks.
const port = "conformance-port"

// Sink checks the sending side of an adapter in subtests, each with a fixture of
// its own.
func Sink(t *testing.T, c SinkCase) {
	t.Helper()
	if c.Launch == nil && c.Adapter.Send == nil || c.New == nil {
		t.Fatal("adaptertest: SinkCase needs an Adapter with Send, or Launch, and New")
	}
	runAll(t, SinkChecks(c), c.Concurrent)
}

// SinkChecks are the checks of [Sink], for those that run them without go test: see
// [Check.Try].
func SinkChecks(c SinkCase) []Check {
	if c.Sizes == nil {
		c.Sizes = defaultSizes
	}
	var checks []Check
	plain := new(atomic.Bool)
	add := func(name, duty string, check func(*sinkCheck)) {
		checks = append(checks, Check{Name: name, Duty: duty, run: func(t testing.TB) {
			t.Helper()
			check(&sinkCheck{SinkCase: c, t: t, f: c.New(t), plain: plain})
		}})
	}
	add("describes itself", "The schema is what people and `fairlead validate` know of the endpoint: "+
		"each property has a description, and unknown ones are refused.", (*sinkCheck).describes)
	add("sends every size whole and once", "A message arrives with all its bytes, also an empty one, and one that is too large for memory.",
		(*sinkCheck).sendsSizes)
	add("sends many at once", "Messages are sent from several threads at a time.", (*sinkCheck).sendsMany)
	add("the same message twice arrives once", "A message that may have arrived is sent again under its ID: "+
		"use that as name or key at the destination.", (*sinkCheck).deduplicates)
	add("probe tells what has arrived", "A wrong `arrived` loses a message, a wrong `absent` doubles one. Say `unknown` unless you can prove it.",
		(*sinkCheck).probes)
	add("sends what is still being read whole or not at all", "Content that is still growing arrives when it is whole, or never.",
		(*sinkCheck).follows)
	add("shows nothing partial", "A consumer takes what it sees: write under a temporary name, or in one step, and let the message appear whole.",
		(*sinkCheck).showsNothingPartial)
	add("tells messages of one name apart", "A name proves nothing: what has it may be another message, or half of one. "+
		"Compare size and content, or keep the message's ID there.", (*sinkCheck).tellsNamesakesApart)
	add("sends once over connections that break", "After bytes have gone out a message may have arrived, also if its answer is lost: "+
		"say `disconnected` only where it cannot have.", (*sinkCheck).survivesCuts)
	add("does nothing without a lease", "Before the first lease another node may be sending the same messages.", (*sinkCheck).idleWithoutLease)
	add("stops when the lease ends", "After its end another node has taken over: exit with status 75, and send nothing.",
		(*sinkCheck).stopsAtLeaseEnd)
	add("stops in the middle when the lease ends", "A process may be frozen between two steps, and wake up when another node has sent the message: "+
		"look at the lease before each step that has an effect, and guard connections.", (*sinkCheck).stopsHalfWay)
	add("drain takes up nothing new", "After a drain every send is refused as disconnected, so that the process can be replaced.", (*sinkCheck).drains)
	add("says that it is disconnected, and recovers", "Only `disconnected` leaves the port alone for a while and uses up no attempt; "+
		"any other error means that the message may have arrived.", (*sinkCheck).disconnects)
	for _, s := range stagingChecks {
		checks = append(checks, Check{Name: s.name, Duty: s.duty, run: func(t testing.TB) {
			t.Helper()
			if plain.Load() { // saves the fixture, which may start a server
				t.Skip(notStaging)
			}
			check := &sinkCheck{SinkCase: c, t: t, f: c.New(t), plain: plain}
			h := check.start()
			if !h.Stages(port) {
				t.Skip(notStaging)
			}
			s.check(check, h)
		}})
	}
	if c.Launch != nil {
		add("is killed at each step and delivers once", "After a crash the runtime probes and sends again: the message has to be there once, "+
			"and nothing of the attempts before.", (*sinkCheck).survivesKills)
		add("ends with its session", endsDuty, func(c *sinkCheck) { c.start().ends() })
	} else {
		add(leakCheck, "What an endpoint has started ends with it.", (*sinkCheck).leavesNothing)
	}
	return checks
}

// sinkCheck is one subtest.
type sinkCheck struct {
	SinkCase
	t testing.TB
	f SinkFixture
	// plain is shared by the checks of a case, and set once one has seen that the port does not stage.
	plain *atomic.Bool
}

func (c *sinkCheck) subject() subject { return subject{launch: c.Launch, adapter: c.Adapter} }

func (c *sinkCheck) startWithoutLease() *Handler {
	c.t.Helper()
	h := configure(c.t, c.subject(), Endpoint{
		Name: port, Properties: c.f.Properties, MaxInFlight: c.MaxInFlight,
	})
	h.timeout = orDefault(c.Timeout, defaultTimeout)
	c.plain.Store(!h.Stages(port))
	return h
}

func (c *sinkCheck) start() *Handler {
	c.t.Helper()
	h := c.startWithoutLease()
	h.Lease(time.Hour)
	return h
}

func (c *sinkCheck) newMessage(size int) Message {
	c.t.Helper()
	id, err := uuid.NewV7()
	if err != nil {
		c.t.Fatal(err)
	}
	context := map[string]string{"fairlead.id": id.String()}
	maps.Copy(context, c.Context)
	return Message{ID: id.String(), Context: context, Parts: []Part{{
		ContentType: "application/octet-stream", Content: randomBytes(size)}}}
}

func (c *sinkCheck) send(h *Handler, m Message) {
	c.t.Helper()
	if err := h.Send(port, m); err != nil {
		c.t.Fatalf("send of %d bytes: %v", len(m.Parts[0].Content), err)
	}
}

// arrived checks that these messages, once each, and nothing else are at the
// destination.
func (c *sinkCheck) arrived(want ...Message) {
	c.t.Helper()
	counts := map[string]int{}
	for _, r := range c.f.Received(c.t) {
		id := ""
		for _, m := range want {
			if bytes.Equal(m.Parts[0].Content, r.Content) {
				id = m.ID
			}
		}
		if id == "" {
			c.t.Errorf("%q arrived with %d bytes (%s...) that nobody sent whole", r.Name, len(r.Content), head(r.Content))
		}
		counts[id]++
	}
	for _, m := range want {
		if n := counts[m.ID]; n != 1 {
			c.t.Errorf("message %s of %d bytes arrived %d times", m.ID, len(m.Parts[0].Content), n)
		}
	}
	if c.f.Left != nil && len(want) > 0 {
		if left := c.f.Left(c.t); len(left) > 0 {
			c.t.Errorf("besides the messages there are %q: what an attempt has begun is used or taken away by the next", left)
		}
	}
}

func (c *sinkCheck) describes() {
	d := describes(c.t, c.subject(), false, c.f.Properties)
	if c.Probes && !d.GetSend().GetProbes() {
		c.t.Error("the case says that the port probes, the adapter's description does not")
	}
}

func (c *sinkCheck) sendsSizes() {
	h := c.start()
	var all []Message
	for _, size := range c.Sizes {
		m := c.newMessage(size)
		c.send(h, m)
		all = append(all, m)
	}
	c.arrived(all...)
}

func (c *sinkCheck) sendsMany() {
	h := c.start()
	all := make([]Message, 30)
	var wg sync.WaitGroup
	for i := range all {
		all[i] = c.newMessage(2000 + i)
		wg.Go(func() {
			if err := h.Send(port, all[i]); err != nil {
				c.t.Errorf("send: %v", err)
			}
		})
	}
	wg.Wait()
	c.arrived(all...)
}

func (c *sinkCheck) deduplicates() {
	if !c.Deduplicates {
		c.t.Skip("not applicable: the case does not set Deduplicates")
	}
	m := c.newMessage(1000)
	h := c.start()
	c.send(h, m)
	again := m
	again.Redelivered = true
	c.send(h, again)
	// After a failover as well.
	h.Kill()
	c.send(c.start(), again)
	c.arrived(m)
}

func (c *sinkCheck) probes() {
	if !c.Probes {
		c.t.Skip("not applicable: the case does not set Probes")
	}
	h := c.start()
	m, other := c.newMessage(1000), c.newMessage(1000)
	c.probe(h, "before the send", m, false)
	c.send(h, m)
	c.probe(h, "after the send", m, true)
	c.probe(h, "of another message", other, false)
	h.Kill()
	h = c.start()
	c.probe(h, "by the next owner", m, true)
	if c.f.Take == nil {
		return
	}
	c.f.Take(c.t)
	m.Redelivered = true
	if got, err := h.Probe(port, m); err == nil && got == sdk.Absent {
		c.t.Error("probe says that a message has not arrived which a consumer has taken: it would be sent twice")
	}
}

func (c *sinkCheck) probe(h *Handler, when string, m Message, want bool) {
	c.t.Helper()
	m.Redelivered = true
	got, err := h.Probe(port, m)
	if err != nil {
		c.t.Errorf("probe %s: %v", when, err)
	} else if (got == sdk.Arrived) != want {
		c.t.Errorf("probe %s says arrived: %v, want %v (answer %d)", when, got == sdk.Arrived, want, got)
	}
}

func (c *sinkCheck) idleWithoutLease() {
	h := c.startWithoutLease()
	m := c.newMessage(500)
	if c.Launch != nil {
		c.waitsForTheLease(h, m)
		return
	}
	if err := h.Send(port, m); !sdk.IsDisconnected(err) {
		c.t.Errorf("send without a lease: %v, want a refusal as Disconnected", err)
	}
	c.arrived()
	h.Lease(time.Hour)
	c.send(h, m)
	c.arrived(m)
}

// waitsForTheLease is for programs, which may refuse to send, as the SDKs do, or wait.
func (c *sinkCheck) waitsForTheLease(h *Handler, m Message) {
	c.t.Helper()
	answer := make(chan error, 1)
	go func() { // bounded by the handler's time-out
		defer close(answer) // also if that has ended the check
		answer <- h.Send(port, m)
	}()
	h.within(quietTime, func() bool { return false })
	c.arrived()
	h.Lease(time.Hour)
	if err := <-answer; err != nil {
		c.send(h, m)
	}
	c.arrived(m)
}

func (c *sinkCheck) stopsAtLeaseEnd() {
	h := c.start()
	first := c.newMessage(500)
	c.send(h, first)
	h.Lease(20 * time.Millisecond)
	if code := h.WaitExit(); code != protocol.ExitLeaseEnded {
		c.t.Errorf("exit status %d, want %d", code, protocol.ExitLeaseEnded)
	}
	h.tell(sendMessage(h.number(), h.message(c.newMessage(500))))
	h.Kill()
	c.arrived(first)
}

func (c *sinkCheck) drains() {
	h := c.start()
	first := c.newMessage(500)
	c.send(h, first)
	h.Drain()
	if err := h.Send(port, c.newMessage(500)); !sdk.IsDisconnected(err) {
		c.t.Errorf("send after the drain: %v, want a refusal as Disconnected", err)
	}
	c.arrived(first)
}

func (c *sinkCheck) disconnects() {
	if c.f.Down == nil || c.f.Up == nil {
		c.t.Skip("not applicable: the fixture has no Down and Up")
	}
	h := c.start()
	m := c.newMessage(500)
	c.send(h, m)
	c.f.Down(c.t)
	second := c.newMessage(600)
	// The first failure on a connection that broke may leave things open; the next
	// one finds no connection at all, and has to say that.
	err := h.Send(port, second)
	if err == nil {
		c.t.Fatal("send succeeded although the destination is down")
	}
	if err := h.Send(port, second); !sdk.IsDisconnected(err) {
		c.t.Errorf("second send while down: %v, want Disconnected", err)
	}
	h.WaitBackingOff(port)
	c.f.Up(c.t)
	deadline := time.Now().Add(h.timeout)
	for err = h.Send(port, second); err != nil; err = h.Send(port, second) {
		if time.Now().After(deadline) {
			c.t.Fatalf("send does not recover: %v", err)
		}
		h.within(quietTime, func() bool { return false }) // a pause, as the policy's
	}
	h.WaitWorking(port)
	c.arrived(m, second)
}

func (c *sinkCheck) leavesNothing() {
	noLeaks(c.t, c.Timeout, c.Goroutines, func() {
		h := c.start()
		c.send(h, c.newMessage(1000))
		h.Kill()
	})
}
