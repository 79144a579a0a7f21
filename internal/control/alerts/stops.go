package alerts

import (
	"cmp"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// Stop describes an operator's stop of an object.
type Stop struct {
	At time.Time
	// Grace is how long the stop counts as planned. 0 means no limit.
	Grace time.Duration
}

// asStop completes the alert about a stop. After its grace period, the stop may have been forgotten, so
// it is notified like a fault.
func (l *list) asStop(of subject, a alert) alert {
	stop := l.facts.Stops[[2]string{of.kind, of.name}]
	a.since = cmp.Or(api.Time(stop.At), a.since)
	a.planned = stop.Grace == 0 || time.Since(stop.At) < stop.Grace
	return a
}

func (l *list) stoppedByOperator(h *api.HostStatus) bool {
	_, stopped := l.facts.Stops[[2]string{"host", h.Name}]
	return stopped && h.State == "stopped"
}
