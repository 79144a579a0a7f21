package sdk

import (
	"io"
	"testing"
)

func TestReconnectDelayGrowsOnlyIfTheBrokerWasReached(t *testing.T) {
	for err, wantGrowth := range map[error]bool{Unreached(io.EOF): false, Disconnected(io.EOF): true} {
		retry := backoff{tries: 5}
		if delay := reconnectDelay(&retry, err); (delay > backoffFirst) != wantGrowth {
			t.Errorf("delay is %s, want growth: %t", delay, wantGrowth)
		}
	}
}
