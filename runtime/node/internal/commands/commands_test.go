package commands

import (
	"context"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// A command may poll a host that cannot start until the command times out.
func TestPollingBacksOff(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		looks := 0
		if err := until(ctx, func() bool { looks++; return false }); err == nil || looks > 300 {
			t.Errorf("all nodes were asked %d times in two minutes: %v", looks, err)
		}
		began := time.Now()
		effective := func() bool { return time.Since(began) >= 200*time.Millisecond }
		if err := until(t.Context(), effective); err != nil || time.Since(began) > 300*time.Millisecond {
			t.Errorf("an effect after 200 ms was seen after %v: %v", time.Since(began), err)
		}
	})
}
