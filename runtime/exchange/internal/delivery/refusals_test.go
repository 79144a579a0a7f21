package delivery

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRefusalsBeyondTheLimitAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var history []Event
		o := &Observers{Log: slog.New(slog.DiscardHandler), Refusals: NewRefusalLimit(), AddHistory: func(e Event) { history = append(history, e) }}
		for range refusalBurst + 7 {
			o.RecordConflict("order-1", "first")
		}
		time.Sleep(time.Second)
		o.RecordConflict("order-1", "first")
		last := history[len(history)-1]
		if len(history) != refusalBurst+1 || last.Message != "first" || !strings.Contains(last.Text, "7 earlier refusals") {
			t.Errorf("got %d events, and the last is %+v", len(history), last)
		}
	})
}
