package ports

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func (h *manualHandler) start(t *testing.T, op Op) {
	go h.local.CallBatch(t.Context(), []Request{{Op: op, Port: "out", Message: &Message{Id: "earlier"}}})
	synctest.Wait()
}

func TestPublishingWaitsBehindNoNewUpload(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := newManualHandler()
		defer close(h.exited)
		h.local.Attach(h, "out", Limits{MaxInFlight: 1, Stages: true})
		h.call(t.Context(), "a", "b", "c", "d")
		h.start(t, OpPublish)
		h.answer(<-h.sends)
		if upload := <-h.sends; upload != nil {
			t.Errorf("message %s was uploaded first", upload.GetMessage().GetId())
		}
	})
}

func TestSearchingPortSaysSo(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		h := newManualHandler()
		expect := func(searching bool) {
			t.Helper()
			synctest.Wait()
			if _, note, _ := h.local.State("out"); strings.Contains(note, "searching") != searching {
				t.Errorf("the note is %q", note)
			}
		}
		h.start(t, OpProbe)
		expect(false)
		time.Sleep(searchNoteAfter)
		expect(true)
		close(h.exited)
		expect(false)
	})
}
