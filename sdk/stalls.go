package sdk

import (
	"context"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
)

const (
	stallCheckInterval = 30 * time.Second
	// stallChecks is the number of checks without progress after which a call is stalled. Counting
	// checks keeps a suspended process from mistaking its pause for a stall.
	stallChecks = 6
	stallText   = "an operation at the destination has made no progress for over 3 minutes"
)

// hasTimeout reports whether a port's properties include "timeout". Such a port fails a stalled send
// itself, and may wait for a response for as long as its user allows.
func hasTimeout[P any]() bool {
	properties := reflect.TypeFor[P]()
	isTimeout := func(f reflect.StructField) bool {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		return name == "timeout"
	}
	return properties.Kind() == reflect.Struct && slices.ContainsFunc(reflect.VisibleFields(properties), isTimeout)
}

// stallWatch reports a port's calls that make no progress. It does not cancel them, because a system
// call on a hung mount cannot be interrupted. Safe for concurrent use.
type stallWatch struct {
	// report is called with mu held. An empty text ends the stall.
	report func(text string)

	mu      sync.Mutex
	calls   map[*watchedCall]bool
	armed   bool // a check is scheduled
	stalled bool
}

func newStallWatch(e *endpoint) *stallWatch {
	return &stallWatch{report: func(text string) { e.warn(reasons.SendStalled, text) }, calls: map[*watchedCall]bool{}}
}

// watchedCall is a call of an adapter's method.
type watchedCall struct {
	idleChecks int  // guarded by stallWatch.mu
	seen       bool // by an earlier check; guarded by stallWatch.mu

	mu         sync.Mutex
	progressed bool
	offsets    map[*os.File]int64 // of the opened content, at the previous check
}

// watchedCallKey is the context key of a watchedCall.
type watchedCallKey struct{}

// begin watches a call until end is called.
func (w *stallWatch) begin(ctx context.Context) (_ context.Context, end func()) {
	c := &watchedCall{}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.calls[c] = true
	if !w.armed {
		w.armed = true
		time.AfterFunc(stallCheckInterval, w.check)
	}
	return context.WithValue(ctx, watchedCallKey{}, c), func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.calls, c)
		if w.stalled {
			w.reportLocked()
		}
	}
}

// check schedules itself again for as long as there are calls.
func (w *stallWatch) check() {
	w.mu.Lock()
	defer w.mu.Unlock()
	// Other calls may be waiting for a long transfer, for example to append to the same file.
	transferring := false
	for c := range w.calls {
		if c.advanced() && c.seen {
			transferring = true
		}
	}
	for c := range w.calls {
		c.idleChecks++
		if transferring || !c.seen {
			c.idleChecks = 0
		}
		c.seen = true
	}
	w.reportLocked()
	w.armed = len(w.calls) > 0
	if w.armed {
		time.AfterFunc(stallCheckInterval, w.check)
	}
}

func (w *stallWatch) reportLocked() {
	text := ""
	for c := range w.calls {
		if c.idleChecks >= stallChecks {
			text = stallText
		}
	}
	w.stalled = text != ""
	w.report(text)
}

// advanced reports whether the call has made progress since the previous check. It inspects file
// offsets, because wrapping the files would keep the kernel from copying them directly.
func (c *watchedCall) advanced() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	advanced := c.progressed
	c.progressed = false
	for f, previous := range c.offsets {
		offset, err := f.Seek(0, io.SeekCurrent)
		c.offsets[f] = offset
		if err != nil { // the sink has closed the file
			delete(c.offsets, f)
		}
		advanced = advanced || offset != previous
	}
	return advanced
}

// noteProgress implements Progressed.
func (c *watchedCall) noteProgress() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.progressed = true
}

// watchFile makes reads of a content file count as progress.
func (c *watchedCall) watchFile(f *os.File) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.offsets == nil {
		c.offsets = map[*os.File]int64{}
	}
	c.offsets[f] = 0
}

// watchContent ties a message's content to the watched call in ctx, if there is one.
func watchContent(ctx context.Context, m *Message) {
	c, _ := ctx.Value(watchedCallKey{}).(*watchedCall)
	for i := range m.Parts {
		m.Parts[i].call = c
	}
}
