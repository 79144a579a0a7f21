package ledger

import "time"

// contactGap returns how long a follower may be silent before it is considered unreachable. Raft
// sends several heartbeats per Timing.Heartbeat.
func contactGap(t Timing) time.Duration { return max(4*t.Heartbeat, time.Second) }

// Heard reports whether the node has responded to this leader within the given duration. It is
// always true for the leader itself.
func (l *Ledger) Heard(node string, within time.Duration) bool {
	if node == l.cfg.Node {
		return true
	}
	servers, err := l.Servers()
	if err != nil {
		return false
	}
	for _, s := range servers {
		if s.Node == node && l.contacts.Within(s.id(), within) {
			return true
		}
	}
	return false
}
