package exchange

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// eventTexts returns the texts of all events of one kind, in order.
func (w *world) eventTexts(kind string) (texts []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, h := range w.happened {
		if h.Kind == kind {
			texts = append(texts, h.Text)
		}
	}
	return texts
}

func TestHistoryRecordsRetakeReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.fail = func(string, *Message) error { return errBroken }
		e, s := w.owner(map[string]PortPolicy{"out": retrying(1000)})
		s.list()
		waitIdle()
		s.end()
		e.Close()
		w.fail = nil
		e, s = w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.list()
		waitIdle()
		again, asked := w.eventTexts("taken-again"), w.eventTexts("asked")
		if len(again) != 1 || !strings.Contains(again[0], "a previous owner started this delivery (epoch 1, now 2)") {
			t.Errorf("taken again because of %q", again)
		}
		if len(asked) != 1 || !strings.Contains(asked[0], "no earlier attempt arrived; sending") {
			t.Errorf("the port has answered %q", asked)
		}
		if got := w.arrivals("out"); len(got) != 1 || w.left() != 0 {
			t.Errorf("arrivals %v, %d items left", got, w.left())
		}
	})
}

func TestHistoryRecordsWaitTimeAndReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		busy := true
		w.readFail = func(string) *adapterpb.Error {
			if busy {
				return &adapterpb.Error{Kind: adapterpb.Error_BUSY, Text: "another program has it open"}
			}
			return nil
		}
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.list()
		time.Sleep(time.Hour)
		w.mu.Lock()
		busy = false
		w.mu.Unlock()
		s.list()
		waitIdle()
		received := w.eventTexts("received")
		if !slices.ContainsFunc(received, func(text string) bool {
			return strings.Contains(text, "waiting since") && strings.Contains(text, "another program has it open")
		}) {
			t.Errorf("received: %q", received)
		}
	})
}

func TestHeldItemNamesItsBlocker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "first", "second")
		w.location = func(l *Location) {
			l.Ordered, l.Hold = true, true
			l.Route = func(map[string]string) ([]string, error) { return nil, nil }
		}
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		s.list()
		waitIdle()
		s.list()
		waitIdle()
		if got := backlogText(e); !strings.Contains(got, "held behind first, which is suspended") {
			t.Errorf("left is %q", got)
		}
	})
}
