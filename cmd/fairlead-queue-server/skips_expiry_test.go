package main

import (
	"math"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

func TestSkippedMessagesAreHeldForADay(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		d := &skipDetector{held: map[string]queueserver.Loss{}}
		d.recordLocked(readerID{queue: "orders"}, 7, 9)
		time.Sleep(23 * time.Hour)
		if got := d.firstHeld("orders"); got != 7 {
			t.Errorf("after 23 hours: held from %d, want 7", got)
		}
		time.Sleep(time.Hour)
		if got := d.firstHeld("orders"); got != math.MaxUint64 {
			t.Errorf("after a day: held from %d, want none", got)
		}
	})
}
