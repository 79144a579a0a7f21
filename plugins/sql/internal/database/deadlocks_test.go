package database

import (
	"errors"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestOnlyRepeatedDeadlocksSerializeTransactions(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		g := newDeadlockGate(8)
		for i, step := range []struct {
			after  time.Duration
			serial bool
		}{{0, false}, {deadlockWindow, false}, {time.Second, true}, {serialPeriod - time.Second, true}, {time.Second, false}} {
			time.Sleep(step.after)
			g.recordDeadlock()
			leaveFirst, err := g.enter(t.Context(), time.Millisecond)
			if err != nil {
				t.Fatal(err)
			}
			leaveSecond, err := g.enter(t.Context(), time.Millisecond)
			if errors.Is(err, errSerialized) != step.serial {
				t.Errorf("deadlock %d: the second transaction got %v", i+1, err)
			}
			if err == nil {
				leaveSecond()
			}
			leaveFirst()
		}
	})
}
