package main

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestLostMessageAlertLastsADay(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var c connections
		c.lost.Store(new(pastEvent("a message was refused")))
		time.Sleep(23 * time.Hour)
		if c.lostText() == "" {
			t.Error("the alert ended early")
		}
		time.Sleep(time.Hour)
		if got := c.lostText(); got != "" {
			t.Errorf("after a day: got %q, want no alert", got)
		}
	})
}
