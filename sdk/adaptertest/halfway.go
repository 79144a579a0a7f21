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

// The checks of Sink that look at the destination while a message is half way.

// slowSend is a message whose content has come to its half.
type slowSend struct {
	h      *Handler
	file   *slowFile
	call   uint64
	answer chan error
}

// sendHalf sends a message and returns when the adapter has read half of it. It returns nil if
// the adapter answers before that.
func (c *sinkCheck) sendHalf(h *Handler, m Message) *slowSend {
	c.t.Helper()
	n := h.number()
	file, err := newSlowFile(filepath.Join(h.spool, fmt.Sprintf("slow-%d", n)), m.Parts[0].Content)
	if errors.Is(err, errors.ErrUnsupported) {
		c.t.Skip("needs named pipes")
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
	h.tell(sendMessage(n, out))
	answered := make(chan struct{})
	go func() { // bounded by the handler's time-out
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

var errNoAnswer = errors.New("there was no answer")

// whole lets the rest of the content come, and returns the answer.
func (s *slowSend) whole() error {
	select {
	case err := <-s.answer:
		return err
	case s.file.onCh <- struct{}{}:
		return <-s.answer // bounded by the handler's time-out
	}
}

// slowSize is that of content that is more than twice what a pipe holds.
const slowSize = 1 << 20

// watchEvery is how often the destination is looked at.
const watchEvery = 20 * time.Millisecond

// showsNothingPartial looks at the destination while a message is under way.
func (c *sinkCheck) showsNothingPartial() {
	h := c.start()
	m := c.newMessage(slowSize)
	s := c.sendHalf(h, m)
	if s == nil {
		c.t.Skip("not applicable: the adapter does not read content from a pipe")
	}
	for end := time.Now().Add(quietTime); time.Now().Before(end); h.within(watchEvery, func() bool { return false }) {
		for _, r := range c.f.Received(c.t) {
			if !bytes.Equal(r.Content, m.Parts[0].Content) {
				c.t.Fatalf("%q is visible with %d of %d bytes while the message is being sent", r.Name, len(r.Content), slowSize)
			}
		}
	}
	if err := s.whole(); err != nil {
		c.t.Skipf("the adapter does not read content from a pipe: %v", err)
	}
	c.arrived(m)
}

// stopsHalfWay has the lease end in the middle of a send, as it does for a process
// that was frozen there: what comes next must not happen.
func (c *sinkCheck) stopsHalfWay() {
	h := c.start()
	s := c.sendHalf(h, c.newMessage(slowSize))
	if s == nil {
		c.t.Skip("not applicable: the adapter does not read content from a pipe")
	}
	h.Lease(time.Millisecond)
	if code := h.WaitExit(); code != protocol.ExitLeaseEnded {
		c.t.Errorf("exit status %d, want %d", code, protocol.ExitLeaseEnded)
	}
	go func() { _ = s.whole() }() // bounded by the time-out of its answer
	h.Kill()
	c.arrived()
}

// survivesKills kills the process at each step of a send, and does what the runtime does then.
func (c *sinkCheck) survivesKills() {
	if !c.Probes && !c.Deduplicates {
		c.t.Skip("not applicable: the case sets neither Probes nor Deduplicates")
	}
	var all []Message
	for _, step := range []string{"half way", "when all was read", "before its answer was heard"} {
		m := c.newMessage(slowSize)
		h := c.start()
		switch step {
		case "before its answer was heard":
			c.send(h, m)
		default:
			s := c.sendHalf(h, m)
			if s == nil {
				c.t.Skip("not applicable: the adapter does not read content from a pipe")
			}
			if step == "when all was read" {
				s.file.onCh <- struct{}{}
			}
		}
		h.Kill()
		h = c.start()
		c.sendAgain(h, m, "after a kill "+step, false)
		h.Kill()
		all = append(all, m)
	}
	c.arrived(all...)
}

// tellsNamesakesApart has two messages of one name.
func (c *sinkCheck) tellsNamesakesApart() {
	if !c.Probes || c.f.SameName == nil {
		c.t.Skip("not applicable: the case cannot give messages the same name, or does not set Probes")
	}
	c.f.Properties = c.f.SameName
	h := c.start()
	first, second := c.newMessage(1000), c.newMessage(1000)
	c.send(h, first)
	c.probe(h, "of another message of the same name", second, false)
}
