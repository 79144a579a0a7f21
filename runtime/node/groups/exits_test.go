package groups

import (
	"errors"
	"fmt"
	"testing"
	"time"
)

func TestExitsAboveTheRateAreCombined(t *testing.T) {
	var log exitLog
	var events []string
	record := func(_, text string) error {
		events = append(events, text)
		return nil
	}
	now := time.Now()
	for i := range exitBurst + 10 {
		log.add(handlerID{"h", "erp"}, fmt.Errorf("exit status %d", i))
		log.flush("a", now, func(_, _ string) error { return errors.New("no leader") })
		log.flush("a", now, record)
	}
	log.flush("a", now.Add(time.Hour), record)
	log.flush("a", now.Add(2*time.Hour), record)
	const want = "host h on a: 10 exits; the last: exit status 14"
	if len(events) != exitBurst+1 || events[exitBurst] != want {
		t.Errorf("events %q, want %d and then %q", events, exitBurst, want)
	}
}
