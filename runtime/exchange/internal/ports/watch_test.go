package ports

import (
	"errors"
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

func TestMessagesAwaitTheTrialOfAnOutageThatMayBeOver(t *testing.T) {
	for idle, want := range map[time.Duration]error{minOutageDelay: ErrOutage, time.Hour: nil} {
		b := newBreaker(func() *Policy { return &Policy{Backup: "spare", BackupAfter: time.Millisecond} })
		now := time.Now()
		b.Report(&Attempts{}, ErrInterrupted, now)
		now = now.Add(idle)
		if !b.Begin(&Attempts{}, now).Trial {
			t.Fatal("a new message got no trial")
		}
		if err := b.Begin(&Attempts{}, now).Err; !errors.Is(err, want) {
			t.Errorf("%v after the last failure: %v, want %v", idle, err, want)
		}
	}
}
