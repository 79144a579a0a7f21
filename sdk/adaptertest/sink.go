package adaptertest

import (
	"bytes"
	"cmp"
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

// Sink runs the conformance checks for an adapter's sending side. Each check is a subtest with
// its own fixture.
func Sink(t *testing.T, c SinkCase) {
	t.Helper()
	hasAdapter := c.Launch != nil || c.Adapter.Send != nil
	if !hasAdapter || c.New == nil {
		t.Fatal("adaptertest: SinkCase needs New and either Launch or an Adapter with Send")
	}
	runAll(t, SinkChecks(c), c.Concurrent)
}

// SinkChecks returns the checks that [Sink] runs, for use outside go test; see [Check.Try].
func SinkChecks(c SinkCase) []Check {
	if c.Sizes == nil {
		c.Sizes = defaultSizes
	}
	var checks []Check
	plain := new(atomic.Bool)
	all := &fixtures[SinkFixture]{create: c.New}
	probes := declared[SinkFixture]("the case does not set Probes", c.Probes)
	proxy := sinkProxy.excusedIf(c.Local, noNetwork)
	outage := sinkOutage.excusedIf(c.Local, noNetwork)
	faults := sinkFaults.excusedIf(c.Local, noNetwork)
	sameName := sinkSameName.excusedIf(c.UniqueNames, uniqueNames)
	add := func(name, duty string, check func(*sinkCheck), needs ...need[SinkFixture]) {
		checks = append(checks, Check{Name: name, Duty: duty, run: func(t testing.TB) {
			t.Helper()
			check(&sinkCheck{SinkCase: c, t: t, f: all.get(t, needs), plain: plain})
		}})
	}
	add("describes itself", "Users and `fairlead validate` rely on the schema. "+
		"Give every property a description, and reject unknown properties.", (*sinkCheck).describes)
	add(interfacesCheck, interfacesDuty, func(c *sinkCheck) { c.startWithoutLease().logInterfaces() })
	add("sends every size whole and once", "Every message must arrive intact and exactly once, including empty messages and those too large to hold in memory.",
		(*sinkCheck).sendsSizes, declared[SinkFixture]("the case has no Sizes", len(c.Sizes) > 0))
	add("sends many at once", "The sink must be safe for concurrent use, because the runtime sends several messages at a time.", (*sinkCheck).sendsMany)
	add("the same message twice arrives once", "The runtime resends a message that may have arrived, with the same ID. "+
		"Make the send idempotent by using the delivery ID as the name or key at the destination.", (*sinkCheck).deduplicates, declared[SinkFixture]("the case does not set Deduplicates", c.Deduplicates))
	add("two deliveries of one message both arrive", "Ports may share a destination, and a message has the same ID at all of them. "+
		"Use the delivery ID for temporary names, deduplication and probes.", (*sinkCheck).separatesDeliveries, declared[SinkFixture]("the case does not set DeliveryIDs", c.DeliveryIDs))
	add("probe tells what has arrived", "A wrong `arrived` loses a message, and a wrong `absent` duplicates one. "+
		"Return `unknown` unless you have proof.", (*sinkCheck).probes, probes)
	add("probe reports network errors", "A probe that cannot reach the destination has no proof. Return the error, never `arrived` or `absent`.",
		(*sinkCheck).probesDuringFaults, probes, faults)
	add("sends what is still being read whole or not at all", "Read streamed content to the end before you make the message visible. "+
		"If the source fails first, leave nothing behind.", (*sinkCheck).follows)
	add("shows nothing partial", "Consumers pick up any message they can see. "+
		"Make it appear atomically, for example by writing to a temporary name and renaming it.", (*sinkCheck).showsNothingPartial)
	add("tells messages of one name apart", "A matching name does not prove arrival: it may belong to a different or partial message. "+
		"Compare the size and content, or store the message ID at the destination.", (*sinkCheck).distinguishesSameName, probes, sameName)
	add("sends once over connections that break", "Once any bytes are sent, the message may have arrived even if the response is lost. "+
		"Return `disconnected` only when the message cannot have arrived.", (*sinkCheck).survivesCuts, proxy)
	add("does nothing without a lease", "Do not send before the first lease arrives, because another node may be sending the same messages.",
		(*sinkCheck).idleWithoutLease)
	add("stops when the lease ends", "When the lease expires, another node may take over. Exit immediately with status 75 and send nothing more.",
		(*sinkCheck).stopsAtLeaseEnd)
	add("stops in the middle when the lease ends", "A process can freeze between two steps and resume after another node has sent the message. "+
		"Check the lease before each step that has a side effect, and guard every connection.", (*sinkCheck).stopsHalfway)
	add(fenceCheck, fenceDuty, (*sinkCheck).fencesConnections, proxy)
	add("drain takes up nothing new", "After a drain begins, reject new sends as `disconnected` so that the process can be replaced.",
		(*sinkCheck).drains)
	add("says that it is disconnected, and recovers", "Return `disconnected` while the destination is unreachable, and reconnect when it is back. "+
		"The port then backs off without using up attempts; a plain error would mean that the message may have arrived.", (*sinkCheck).disconnects, outage)
	for _, s := range stagingChecks {
		checks = append(checks, Check{Name: s.name, Duty: s.duty, run: func(t testing.TB) {
			t.Helper()
			if plain.Load() { // skip creating the fixture, which may start a server
				t.Skip(notStaging)
			}
			check := &sinkCheck{SinkCase: c, t: t, f: all.get(t, nil), plain: plain}
			h := check.start()
			if !h.Stages(port) {
				t.Skip(notStaging)
			}
			if reason := faults(check.f); s.needsFaults && reason != "" {
				t.Skip(reason)
			}
			s.check(check, h)
		}})
	}
	if c.Launch != nil {
		add("is killed at each step and delivers once", "After a crash, the runtime probes and resends. "+
			"The message must arrive exactly once, with no leftovers from earlier attempts.", (*sinkCheck).survivesKills,
			declared[SinkFixture]("the case sets neither Probes nor Deduplicates", c.Probes || c.Deduplicates))
		add("ends with its session", endsDuty, func(c *sinkCheck) { c.start().ends() })
	} else {
		add(leakCheck, "Closing an endpoint must stop every goroutine that it started.", (*sinkCheck).leavesNothing)
	}
	return checks
}

// sinkCheck is one subtest.
type sinkCheck struct {
	SinkCase
	t testing.TB
	f SinkFixture
	// plain is shared by all checks of a case. It is set once a check finds that the port does
	// not stage.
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
	content := randomBytes(size)
	if c.Encode != nil {
		content = c.Encode(content)
	}
	return Message{ID: id.String(), Context: context, Parts: []Part{{
		ContentType: "application/octet-stream", Content: content}}}
}

func (c *sinkCheck) send(h *Handler, m Message) {
	c.t.Helper()
	if err := h.Send(port, m); err != nil {
		c.t.Fatalf("send %d bytes: %v", len(m.Parts[0].Content), err)
	}
}

// arrived verifies that the destination has exactly one copy of each message and nothing else.
func (c *sinkCheck) arrived(want ...Message) {
	c.t.Helper()
	counts := map[string]int{}
	for _, r := range c.f.Received(c.t) {
		id := ""
		for _, m := range want {
			if bytes.Equal(m.Parts[0].Content, r.Content) {
				id = cmp.Or(m.DeliveryID, m.ID)
			}
		}
		if id == "" {
			c.t.Errorf("the destination has %q with %d bytes (%s...), which is partial, corrupt or should not have arrived", r.Name, len(r.Content), head(r.Content))
		}
		counts[id]++
	}
	for _, m := range want {
		if n := counts[cmp.Or(m.DeliveryID, m.ID)]; n != 1 {
			c.t.Errorf("message %s (%d bytes) arrived %d times, want 1", m.ID, len(m.Parts[0].Content), n)
		}
	}
	if c.f.Left != nil && len(want) > 0 {
		if left := c.f.Left(c.t); len(left) > 0 {
			c.t.Errorf("leftovers at the destination: %q; a retry must reuse or remove anything that earlier attempts created", left)
		}
	}
}

func (c *sinkCheck) describes() {
	d := describes(c.t, c.subject(), false, c.f.Properties)
	if c.Probes && !d.GetSend().GetProbes() {
		c.t.Error("the case sets Probes, but the adapter's description does not declare probe support")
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
	m := c.newMessage(1000)
	h := c.start()
	c.send(h, m)
	again := m
	again.Redelivered = true
	c.send(h, again)
	// Deduplication must also survive a failover.
	h.Kill()
	c.send(c.start(), again)
	c.arrived(m)
}

func (c *sinkCheck) probes() {
	h := c.start()
	m := c.newMessage(1000)
	other := c.newMessage(1000)
	c.probe(h, "before the send", m, false)
	c.send(h, m)
	c.probe(h, "after the send", m, true)
	c.probe(h, "for a different message", other, false)
	h.Kill()
	h = c.start()
	c.probe(h, "after a failover", m, true)
	if c.f.Take == nil {
		c.t.Log(notTested + noTake)
		return
	}
	c.f.Take(c.t)
	m.Redelivered = true
	if got, err := h.Probe(port, m); err == nil && got == sdk.Absent {
		c.t.Error("probe returned Absent for a message that a consumer took, so the runtime would send a duplicate; return Unknown instead")
	}
}

func (c *sinkCheck) probe(h *Handler, when string, m Message, want bool) {
	c.t.Helper()
	m.Redelivered = true
	got, err := h.Probe(port, m)
	if err != nil {
		c.t.Errorf("probe %s: %v", when, err)
	} else if (got == sdk.Arrived) != want {
		c.t.Errorf("probe %s: arrived is %v, want %v (Arrival %d)", when, got == sdk.Arrived, want, got)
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
		c.t.Errorf("send without a lease returned %v, want Disconnected", err)
	}
	c.arrived()
	h.Lease(time.Hour)
	c.send(h, m)
	c.arrived(m)
}

// waitsForTheLease tests an external process, which may either reject the send, as the SDKs do,
// or hold it until the lease arrives.
func (c *sinkCheck) waitsForTheLease(h *Handler, m Message) {
	c.t.Helper()
	answer := make(chan error, 1)
	go func() { // bounded by the handler's timeout
		defer close(answer) // also runs if a timeout fails the check
		answer <- h.Send(port, m)
	}()
	h.sleep(quietTime)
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
		c.t.Errorf("exit status after the lease expired is %d, want %d", code, protocol.ExitLeaseEnded)
	}
	h.send(sendMessage(h.number(), h.message(c.newMessage(500))))
	h.Kill()
	c.arrived(first)
}

func (c *sinkCheck) drains() {
	h := c.start()
	first := c.newMessage(500)
	c.send(h, first)
	h.Drain()
	if err := h.Send(port, c.newMessage(500)); !sdk.IsDisconnected(err) {
		c.t.Errorf("send after a drain returned %v, want Disconnected", err)
	}
	c.arrived(first)
}

func (c *sinkCheck) disconnects() {
	h := c.start()
	m := c.newMessage(500)
	c.send(h, m)
	c.f.Down(c.t)
	second := c.newMessage(600)
	// The first send may fail on the broken connection, with an unknown outcome. The second
	// cannot connect at all and must return Disconnected.
	err := h.Send(port, second)
	if err == nil {
		c.t.Fatal("send succeeded although the destination is down")
	}
	if err := h.Send(port, second); !sdk.IsDisconnected(err) {
		c.t.Errorf("second send while the destination is down returned %v, want Disconnected", err)
	}
	h.WaitBackingOff(port)
	c.f.Up(c.t)
	deadline := time.Now().Add(h.timeout)
	for err = h.Send(port, second); err != nil; err = h.Send(port, second) {
		if time.Now().After(deadline) {
			c.t.Fatalf("send still fails after the destination came back: %v", err)
		}
		h.sleep(retryDelay)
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
