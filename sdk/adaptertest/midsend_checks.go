package adaptertest

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// The checks in this file inspect the destination in the middle of a send.

// slowSend is a send that is blocked after half of its content.
type slowSend struct {
	h      *Handler
	file   *slowFile
	call   uint64
	answer chan error
}

// sendHalf starts a send and returns once the adapter has read half of the content. It returns
// nil if the adapter replies before that.
func (c *sinkCheck) sendHalf(h *Handler, m Message) *slowSend {
	c.t.Helper()
	n := h.number()
	file, err := newSlowFile(filepath.Join(h.spool, fmt.Sprintf("slow-%d", n)), m.Parts[0].Content)
	if errors.Is(err, errors.ErrUnsupported) {
		c.t.Skip(notApplicable + "this system has no named pipes")
	}
	if err != nil {
		c.t.Fatalf("spool: %v", err)
	}
	c.t.Cleanup(file.close)
	out := h.message(m)
	out.Parts[0].Content = &adapterpb.Part_Spooled{Spooled: filepath.Join(h.spool, fmt.Sprintf("slow-%d", n))}
	s := &slowSend{h: h, file: file, call: n, answer: make(chan error, 1)}
	id := "send\x00\x00" + fmt.Sprint(n)
	h.change(func() { h.waiting[id] = true })
	h.send(sendMessage(n, out))
	answered := make(chan struct{})
	go func() { // bounded by the handler's timeout
		defer close(answered)
		if h.within(h.timeout, func() bool { return h.answers[id] != nil }) {
			h.mu.Lock()
			defer h.mu.Unlock()
			s.answer <- wireErr(h.answers[id].GetSent().GetError())
		} else {
			s.answer <- errNoAnswer
		}
	}()
	select {
	case <-file.halfCh:
		return s
	case <-answered:
		return nil
	}
}

var errNoAnswer = errors.New("timed out waiting for the adapter's reply")

// finish supplies the rest of the content and returns the result of the send.
func (s *slowSend) finish() error {
	select {
	case err := <-s.answer:
		return err
	case s.file.resumeCh <- struct{}{}:
		return <-s.answer // bounded by the handler's timeout
	}
}

// slowSize is more than twice the capacity of a pipe.
const slowSize = 1 << 20

// watchEvery is the interval at which the destination is inspected.
const watchEvery = 20 * time.Millisecond

// showsNothingPartial verifies that no partial message is visible during a send.
func (c *sinkCheck) showsNothingPartial() {
	h := c.start()
	m := c.newMessage(slowSize)
	s := c.sendHalf(h, m)
	if s == nil {
		c.t.Skip(notApplicable + "the adapter does not read content from a pipe")
	}
	for end := time.Now().Add(quietTime); time.Now().Before(end); h.sleep(watchEvery) {
		for _, r := range c.f.Received(c.t) {
			if !bytes.Equal(r.Content, m.Parts[0].Content) {
				c.t.Fatalf("consumers can see %q with only %d of %d bytes while the message is being sent", r.Name, len(r.Content), slowSize)
			}
		}
	}
	if err := s.finish(); err != nil {
		c.t.Skip(notTested + "the send failed when its content came from a pipe: " + err.Error())
	}
	c.arrived(m)
}

// stopsHalfway expires the lease in the middle of a send, as happens to a process that was
// frozen. The send must not complete.
func (c *sinkCheck) stopsHalfway() {
	h := c.startWithoutLease()
	h.fence(c.f.Proxy)
	h.Lease(time.Hour)
	first := c.newMessage(500)
	c.send(h, first) // a pooled connection outlives the canceled context, so only its guard stops the send
	s := c.sendHalf(h, c.newMessage(slowSize))
	if s == nil {
		c.t.Skip(notApplicable + "the adapter does not read content from a pipe")
	}
	h.Lease(time.Millisecond)
	if code := h.WaitExit(); code != protocol.ExitLeaseEnded {
		c.t.Errorf("exit status after the lease expired is %d, want %d", code, protocol.ExitLeaseEnded)
	}
	go func() { _ = s.finish() }() // bounded by the handler's timeout
	h.Kill()
	c.f.Left = nil // the next owner cleans up
	c.arrived(first)
	gapIf(c.t, h.process != nil, "lease checks between the steps of a send, because a binary exits first")
}

// survivesKills kills the process at each step of a send, then recovers the way the runtime does.
func (c *sinkCheck) survivesKills() {
	var all []Message
	for _, step := range []string{"mid-transfer", "at the end of the content", "before the reply was recorded"} {
		m := c.newMessage(slowSize)
		h := c.start()
		switch step {
		case "before the reply was recorded":
			c.send(h, m)
		default:
			s := c.sendHalf(h, m)
			if s == nil {
				c.t.Skip(notApplicable + "the adapter does not read content from a pipe")
			}
			if step == "at the end of the content" {
				s.file.resumeCh <- struct{}{}
			}
		}
		h.Kill()
		h = c.start()
		c.sendAgain(h, m, "after a kill "+step, false)
		h.Kill()
		all = append(all, m)
	}
	c.arrived(all...)
	gapIf(c.t, c.f.Left == nil, noLeft)
}

// distinguishesSameName verifies that a probe does not confuse two messages with the same name.
func (c *sinkCheck) distinguishesSameName() {
	c.f.Properties = c.f.SameName
	h := c.start()
	first := c.newMessage(1000)
	second := c.newMessage(1000)
	c.send(h, first)
	c.probe(h, "for a different message with the same name", second, false)
}
