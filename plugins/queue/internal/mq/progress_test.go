package mq

import (
	"testing"
	"time"
)

func TestOnlyQueuedConfirmationsExtendATimeout(t *testing.T) {
	const timeout = time.Minute
	var p Progress
	waiting, forgotten := time.Now().Add(-timeout), time.Now().Add(-time.Hour)
	if p.Confirmed(time.Now(), timeout); !p.Since(waiting).Equal(waiting) {
		t.Error("a request that passed without waiting has extended the timeout")
	}
	if p.Confirmed(waiting, timeout); !p.Since(waiting).After(waiting) {
		t.Error("a confirmation from the queue has not extended the timeout")
	}
	if !p.Since(forgotten).Equal(forgotten) {
		t.Error("the timeout has no limit")
	}
}
