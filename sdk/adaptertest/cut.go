package adaptertest

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"testing"
	"time"
)

// A cut breaks one connection at a given point of a call. Unlike [Proxy.CutAfter], setting it up
// leaves open connections alone, so it reaches a call that runs over a pooled connection.
type cut struct {
	// turn counts the changes of direction or connection since the cut was set up: 1 is the
	// call's first request, 2 its reply, and so on. offset is the number of bytes of that turn
	// that get through.
	turn, offset int
	hitCh        chan struct{} // closed when the connection is broken

	mu      sync.Mutex
	turns   int       // turns so far
	current cutWriter // connection and direction of the current turn
	passed  int       // bytes of the current turn so far
	hit     bool
}

// maxTurns limits the number of turns at which one call is cut.
const maxTurns = 32

// The offsets at which each turn is cut: only before it, or also inside headers, lists and content.
var (
	betweenTurns = []int{0}
	insideTurns  = []int{0, 30, 300, 3_000, 99_000}
)

var errCut = errors.New("the connection was cut")

// admit returns how many of n bytes get through, and whether the connection breaks after them.
func (c *cut) admit(w cutWriter, n int) (allowed int, broken bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hit {
		return n, false
	}
	if c.current != w {
		c.turns++
		c.current = w
		c.passed = 0
	}
	if c.turns != c.turn || c.passed+n <= c.offset {
		c.passed += n
		return n, false
	}
	c.hit = true
	close(c.hitCh)
	return c.offset - c.passed, true
}

// cutWriter applies the proxy's current cut or stall to one direction of a connection.
type cutWriter struct {
	p        *Proxy
	w        io.Writer
	toServer bool
}

func (w cutWriter) Write(b []byte) (int, error) {
	if s := w.p.stall.Load(); s != nil {
		s.admit(w.toServer, len(b))
	}
	c := w.p.cut.Load()
	if c == nil {
		return w.w.Write(b)
	}
	allowed, broken := c.admit(w, len(b))
	n, err := w.w.Write(b[:allowed])
	if broken {
		err = errCut
	}
	return n, err
}

// A trial is one call to the adapter under a fault.
type trial struct {
	// call makes the call. verify runs after the fault has ended, and compares the reply with
	// what really happened. fault describes the fault for error messages.
	call   func()
	verify func(fault string)
}

// cutEverywhere runs a new trial for each point at which the call's connection can break.
func (p *Proxy) cutEverywhere(offsets []int, prepare func() trial) {
	for turn := 1; turn <= maxTurns; turn++ {
		for _, offset := range offsets {
			if p.try(&cut{turn: turn, offset: offset, hitCh: make(chan struct{})}, prepare()) {
				continue
			}
			if offset == 0 {
				return // the call has no such turn
			}
			break
		}
	}
}

// skipUnlessCut keeps a check from passing although no connection broke.
func (p *Proxy) skipUnlessCut(t testing.TB) {
	t.Helper()
	if !p.wasCut.Load() && !t.Failed() {
		t.Skip(notTested + "the call sent nothing through the fixture's Proxy")
	}
}

// firstByteTimeout is how long to wait for a request that an adapter has left in transit.
const firstByteTimeout = time.Second

// try runs a trial and reports whether the call reached the cut.
func (p *Proxy) try(c *cut, t trial) bool {
	p.cut.Store(c)
	defer p.cut.Store(nil) // also if the call fails the check
	t.call()
	if c.turn == 1 && c.offset == 0 { // the adapter may have replied without waiting for the server
		select {
		case <-c.hitCh:
		case <-time.After(firstByteTimeout):
		}
	}
	p.cut.Store(nil)
	c.mu.Lock()
	hit := c.hit
	toServer := c.current.toServer
	c.mu.Unlock()
	fault := "over an intact connection"
	if hit {
		p.wasCut.Store(true)
		what := map[bool]string{true: "request", false: "reply"}[toServer]
		fault = fmt.Sprintf("when its connection broke after %d bytes of a %s (transmission %d of the call)", c.offset, what, c.turn)
	}
	t.verify(fault)
	return hit
}
