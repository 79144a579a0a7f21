package ports

import (
	"testing"
	"time"
)

func TestAPortThatStartsWhileItIsCheckedIsNoticed(t *testing.T) {
	var set *Set
	started := false
	set = NewSet(map[string]Policy{"out": {Shut: func(time.Time) (string, time.Time) {
		if started {
			return "", time.Time{}
		}
		started = true
		set.Wake()
		return "stopped", time.Time{}
	}}})
	breaker := set.Get("out").Breaker
	changed := make(chan struct{}, 1)
	breaker.Watch(changed)
	if turn := breaker.Peek(&Attempts{}, time.Now()); turn.Wait > 0 && len(changed) == 0 {
		t.Errorf("the message waits %v for a port that is running", turn.Wait)
	}
}
