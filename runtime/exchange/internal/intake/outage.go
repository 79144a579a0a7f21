package intake

import (
	"cmp"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
)

const (
	// MaxReclaims is how often a source may reclaim a message that waits for one of several ports
	// before the location pauses. Pausing earlier would hold up the other ports after a broker restart.
	MaxReclaims = 3
	// outageCheckInterval is how often a paused location checks whether its port is back.
	outageCheckInterval = time.Second
)

// outageHold pauses a pushed source that keeps reclaiming its messages while a port is down or
// stopped. Brokers take back messages that stay unacknowledged, count each redelivery, and drop a
// message at their delivery limit. A paused source does not reconnect, so it holds no messages.
// The deliveries in flight have their content and keep trying the port.
//
// The hold does not begin with the outage, because returning prefetched messages also counts as a
// delivery: a port that flaps would use up their limit. A source that declares that it has no
// delivery limit is never paused.
type outageHold struct {
	cfg     *Config
	sharing *sharing
	queues  *queues
	window  *offerWindow

	// offered means that a source that may have a delivery limit has offered a message since it last failed.
	offered bool
	// futile means that reconnecting has been of no use to any port since the last reclaim. Only a reclaim
	// sets it, because pausing a connected source costs a delivery.
	futile bool
}

// sourceFailed counts a failure of a source that held messages as a reclaim, and reports whether it did.
func (h *outageHold) sourceFailed() bool {
	if !h.offered {
		return false
	}
	h.offered = false
	h.futile = true
	for _, q := range h.queues.byPort {
		if q.needsPort() {
			q.reclaims++
		}
	}
	return true
}

// review lets the source reconnect once new messages could get past those that wait.
func (h *outageHold) review() {
	if !h.futile {
		return
	}
	hasRoom := !h.cfg.Ordered && !h.window.isFull()
	if h.cfg.Routed || hasRoom && h.cfg.hasOtherPorts() {
		h.futile = false
	}
}

// pausedFor returns the port that the location is paused for, or "". watch is true if the result can
// change without an event.
func (h *outageHold) pausedFor() (port string, watch bool) {
	limit := MaxReclaims
	if h.futile {
		limit = 1
	}
	for name, q := range h.queues.byPort {
		if q.reclaims < limit {
			continue
		}
		watch = true
		if h.cfg.Port(name).Closed {
			port = min(cmp.Or(port, name), name)
		}
	}
	return port, watch
}

// describe returns the state and error to show for a paused location. ok is false if it is not paused.
// A port that was stopped on purpose causes no error, unless the pause also holds up other ports.
func (h *outageHold) describe() (state string, why reasons.Reason, ok bool) {
	const reason = ", so that the broker does not redeliver messages until it drops them"
	switch name, _ := h.pausedFor(); {
	case name == "":
		why.Text = "not receiving until another node finishes the messages that were redelivered here" + reason
		return "backing-off", why, h.sharing.reclaimed
	case !h.cfg.Port(name).Paused:
		why = reasons.Reason{Code: reasons.Port, Subject: name, Text: "not receiving until send port " + name + " recovers" + reason}
	case h.cfg.hasOtherPorts():
		why.Text = "not receiving for any port until send port " + name + " is started or its window opens" + reason
	default:
		return "idle", why, true
	}
	return "backing-off", why, true
}
