package guardian

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

const (
	// The first restart happens after minRestartDelay. By then, other nodes own the runtime's
	// groups and are starting them, perhaps on the same machine, while a single-node cluster
	// loses little time. The delay doubles with each restart, up to maxRestartDelay.
	minRestartDelay = 250 * time.Millisecond
	maxRestartDelay = 30 * time.Second
	// steadyAfter is the uptime after which the delay resets.
	steadyAfter = time.Minute
)

// restartDelay computes the delay before the next start.
type restartDelay struct {
	longest  time.Duration
	restarts int
}

// after returns the restart delay for a runtime that ran for the given time.
func (p *restartDelay) after(uptime time.Duration) time.Duration {
	if uptime >= steadyAfter {
		p.restarts = 0
	}
	delay := pause.Doubling(minRestartDelay, p.longest, p.restarts)
	p.restarts++
	return delay
}

// ticksToHang is the number of checks without a heartbeat after which the runtime counts as hung.
const ticksToHang = 20

// hangDetector counts the checks since the runtime's last heartbeat. Counting checks instead
// of time ignores periods in which the guardian could not run either, because the machine
// was suspended, stopped or overloaded.
type hangDetector struct{ checks int }

func (s *hangDetector) beat() { s.checks = 0 }

// check reports whether the runtime is hung.
func (s *hangDetector) check() bool {
	s.checks++
	return s.checks > ticksToHang
}
