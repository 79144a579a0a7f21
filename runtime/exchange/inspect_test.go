package exchange

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// refusing makes the port fail permanently.
func refusing(string, *Message) error {
	return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "no such mailbox"}
}

func read(t *testing.T, found *ContentView, err error) string {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(found.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestSuspendedItemCanBeInspectedThenResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.fail = refusing
		e, s := w.owner(map[string]PortPolicy{"out": retrying(0)})
		defer func() { s.end(); e.Close() }()
		s.list()
		waitIdle()
		found, err := e.Inspect(t.Context(), "in", "one", 0)
		if got := read(t, found, err); got != w.items["one"] || w.fate("one") != pb.Fate_SUSPENDED {
			t.Errorf("read %q, and it is %v", got, w.fate("one"))
		}
		if _, err := e.Inspect(t.Context(), "in", "one", 1); err == nil || !strings.Contains(err.Error(), "part 1 does not exist") {
			t.Errorf("a part that is not there: %v", err)
		}
		if found, err := e.Inspect(t.Context(), "elsewhere", "one", 0); found != nil || err != nil {
			t.Errorf("a location of another node: %v, %v", found, err)
		}
		w.mu.Lock()
		w.fail = nil
		w.mu.Unlock()
		w.command(e, pb.OrderItems_RESUME, "", "one")
		s.list()
		waitIdle()
		if got := w.arrivals("out"); len(got) != 1 {
			t.Errorf("arrivals after an inspection: %v", got)
		}
	})
}

// An item is not delivered while it is being inspected, because the two reads could be confused.
func TestSlowInspectionBlocksOnlyThatItem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one", "two")
		w.fail = func(_ string, m *Message) error {
			if string(m.Parts[0].GetInline()) == w.items["one"] {
				return refusing("", m)
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": retrying(0)})
		defer func() { s.end(); e.Close() }()
		s.list()
		waitIdle()
		w.mu.Lock()
		w.fail, w.reading = nil, time.Minute
		w.items["three"] = "three's content"
		w.mu.Unlock()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := e.Inspect(ctx, "in", "one", 0); err == nil {
			t.Error("a reading of a minute is over within a second")
		}
		if _, err := e.Inspect(t.Context(), "in", "two", 0); err == nil {
			t.Error("two items were inspected concurrently")
		}
		w.command(e, pb.OrderItems_RESUME, "", "one")
		for range 200 {
			s.list()
			time.Sleep(time.Second)
		}
		if got := w.arrivals("out"); len(got) != 3 || len(slices.Compact(slices.Sorted(slices.Values(got)))) != 3 {
			t.Errorf("arrivals after a slow inspection: %v, want three messages once each", got)
		}
	})
}

// Inspecting a read-once item removes it from its source, so its content must be stored.
func TestInspectionPreservesReadOnceContent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.fail = refusing
		e, s := w.owner(map[string]PortPolicy{"out": retrying(0)})
		defer func() { s.end(); e.Close() }()
		s.list()
		waitIdle()
		w.mu.Lock()
		w.fail, w.once, w.tells = nil, true, true
		w.mu.Unlock()
		found, err := e.Inspect(t.Context(), "in", "one", 0)
		read(t, found, err)
		if w.keptOn("one") != "node-a" {
			t.Errorf("kept on %q", w.keptOn("one"))
		}
		w.command(e, pb.OrderItems_RESUME, "", "one")
		for range 60 {
			s.list()
			time.Sleep(time.Second)
		}
		if got := len(w.arrivals("out")); got != 1 {
			t.Errorf("arrived %d times", got)
		}
	})
}

func TestSuspendedContentIsArchived(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one", "two")
		w.location = func(l *Location) { l.KeepSuspended = true }
		w.fail = func(_ string, m *Message) error {
			if string(m.Parts[0].GetInline()) == w.items["one"] {
				return refusing("", m)
			}
			return nil
		}
		copies := make(chan string, 10)
		w.configure = func(cfg *Config) {
			cfg.Keep = func(_ context.Context, m *Message, _ manifest.Findings) error {
				copies <- string(m.Parts[0].GetInline())
				return nil
			}
		}
		e, s := w.owner(map[string]PortPolicy{"out": retrying(0)})
		defer func() { s.end(); e.Close() }()
		s.list()
		waitIdle()
		if len(copies) != 1 || <-copies != w.items["one"] {
			t.Errorf("%d copies besides that of the suspended one", len(copies))
		}
	})
}
