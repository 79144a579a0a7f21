package host

import (
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// releaseDelay is how long a handler stays down after its host has failed on this node, so that
// the owner can release the group before another process starts.
const releaseDelay = 2 * time.Second

// backoff returns the delay before a restart after the given number of earlier consecutive
// failures: 200 ms, 400 ms, and so on up to half a minute.
func backoff(failures int) time.Duration {
	return pause.Doubling(minBackoff, maxBackoff, failures)
}

// restartWindow counts a handler's exits in a sliding window. The caller supplies the time. Not
// safe for concurrent use.
type restartWindow struct {
	policy RestartPolicy
	ends   []time.Time
}

// ended records an exit at now, which must not precede earlier exits, and returns the number of
// exits in (now-Within, now]. More than Max means that the host has failed.
func (t *restartWindow) ended(now time.Time) int {
	from := now.Add(-t.policy.Within)
	t.ends = slices.DeleteFunc(t.ends, func(e time.Time) bool { return !e.After(from) })
	t.ends = append(t.ends, now)
	count := len(t.ends)
	// Older exits can no longer affect the result.
	if keep := t.policy.Max + 1; keep > 0 && count > keep {
		t.ends = slices.Delete(t.ends, 0, count-keep)
	}
	return count
}
