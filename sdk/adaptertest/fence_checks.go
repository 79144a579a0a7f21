package adaptertest

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/sdk/internal/inproc"
)

const (
	fenceCheck = "connections stop when the lease ends"
	fenceDuty  = "A process can freeze while it waits for a reply, and resume after another node has taken over. " +
		"Guard every connection, and leave no connection to a child process."
)

func (c *sinkCheck) fencesConnections() {
	h := c.startWithoutLease()
	first := h.fence(c.f.Proxy)
	send := func() {
		n := h.number()
		h.allowReply("send", "", fmt.Sprint(n))
		h.send(sendMessage(n, h.message(c.newMessage(500))))
	}
	h.expireDuring(c.f.Proxy, "its first send", func() {
		h.Lease(time.Hour)
		send()
	})
	h = c.startWithoutLease()
	second := h.fence(c.f.Proxy)
	h.Lease(time.Hour)
	c.send(h, c.newMessage(500))
	h.expireDuring(c.f.Proxy, "a later send", send)
	h.skipUnlessGuarded(first, second)
}

func (c *sourceCheck) fencesConnections() {
	c.addSome()
	h := c.startWithoutLease()
	first := h.fence(c.f.Proxy)
	h.expireDuring(c.f.Proxy, "startup", func() { h.Lease(time.Hour) })
	e := c.endpoint()
	e.PollEvery = 0 // the reply to a periodic listing would be taken for that of the settle
	h = c.startEndpoint(e)
	second := h.fence(c.f.Proxy)
	h.Lease(time.Hour)
	items := c.take(h, len(c.put))
	h.expireDuring(c.f.Proxy, "a settle", func() {
		for _, it := range items {
			h.allowReply("settle", location, it.Key)
			h.send(settleMessage(it.Key))
		}
	})
	h.skipUnlessGuarded(first, second)
}

// fence applies an in-process adapter's lease to its guarded connections to the proxy, whatever
// their context, until the handler stops. Call it before granting the lease.
func (h *Handler) fence(p *Proxy) *inproc.Fence {
	if h.process != nil || p == nil {
		return nil
	}
	f := &inproc.Fence{Address: p.Addr, Session: h.session}
	deactivate := f.Activate()
	stop := h.stop
	h.stop = func() {
		stop()
		deactivate()
	}
	return f
}

// skipUnlessGuarded keeps the check from passing merely because the adapter had nothing more to write.
func (h *Handler) skipUnlessGuarded(first, second *inproc.Fence) {
	h.t.Helper()
	switch {
	case h.t.Failed():
	case h.process != nil:
		h.t.Skip(notTested + "a binary exits before it can use an unguarded connection; only Go tests can find one")
	case !first.Used.Load() && !second.Used.Load():
		h.t.Skip(notTested + "the adapter wrote nothing late, but passed no connection to the fixture's Proxy to sdk.Guard")
	}
}

// expireDuring ends the lease while a call waits for the server, and verifies that the reply leads
// to no further request. An in-process adapter's contexts stay valid meanwhile, like those of a
// process that has not noticed the expiry yet.
func (h *Handler) expireDuring(p *Proxy, call string, start func()) {
	h.t.Helper()
	defer h.Kill()
	h.exitGate.Lock()
	defer h.exitGate.Unlock()
	s := &stall{heldCh: make(chan struct{}, 1), releaseCh: make(chan struct{})}
	release := sync.OnceFunc(func() { close(s.releaseCh) })
	defer release()
	p.stall.Store(s)
	defer p.stall.Store(nil)

	start()
	select {
	case <-s.heldCh:
	case <-time.After(firstByteTimeout): // not every call gets a reply
	}
	h.Lease(time.Millisecond)
	h.WaitExit()
	// Bytes that were written in time may still be on their way to the proxy.
	before := int64(-1)
	for end := time.Now().Add(h.timeout); before != s.sent.Load() && time.Now().Before(end); h.sleep(quietTime) {
		before = s.sent.Load()
	}
	release()
	h.sleep(quietTime)
	if late := s.sent.Load() - before; late > 0 {
		h.t.Errorf("the adapter sent %d more bytes after its lease expired during %s", late, call)
	}
}

// A stall holds back the server's replies at a proxy, and counts the bytes sent to the server.
type stall struct {
	sent      atomic.Int64
	heldCh    chan struct{} // signaled when a reply is held
	releaseCh chan struct{}
}

// admit returns when n bytes may pass.
func (s *stall) admit(toServer bool, n int) {
	if toServer {
		s.sent.Add(int64(n))
		return
	}
	select {
	case s.heldCh <- struct{}{}:
	default:
	}
	<-s.releaseCh
}
