package adaptertest

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const (
	fenceCheck = "connections stop when the lease ends"
	fenceDuty  = "A process can freeze while it waits for a reply, and resume after another node has taken over. " +
		"Guard every connection, with the context that the SDK passed in, and leave no connection to a child process."
)

func (c *sinkCheck) fencesConnections() {
	h := c.startWithoutLease()
	send := func() {
		n := h.number()
		h.allowReply("send", "", fmt.Sprint(n))
		h.send(sendMessage(n, h.message(c.newMessage(500))))
	}
	h.expireDuring(c.f.Proxy, "its first send", func() {
		h.Lease(time.Hour)
		send()
	})
	h = c.start()
	c.send(h, c.newMessage(500))
	h.expireDuring(c.f.Proxy, "a later send", send)
}

func (c *sourceCheck) fencesConnections() {
	c.addSome()
	h := c.startWithoutLease()
	h.expireDuring(c.f.Proxy, "startup", func() { h.Lease(time.Hour) })
	h = c.startOnDemand() // the reply to a periodic listing would be taken for that of the settle
	items := c.take(h, len(c.put))
	h.expireDuring(c.f.Proxy, "a settle", func() {
		for _, it := range items {
			h.allowReply("settle", location, it.Key)
			h.send(settleMessage(it.Key))
		}
	})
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
