package alerts

import (
	"cmp"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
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

// ToRecord returns the alerts that the ledger should have open. open has those that it has now. One of
// them stays open if a stop only hides it, because the fault may still be there.
func ToRecord(s *api.Status, open []api.Attention, mutes Mutes) (all []api.Attention) {
	raised := map[string]bool{}
	planned := map[string]bool{}
	for _, a := range s.Attention {
		if a.CausedBy != "" {
			a.Type = TypeSymptom
		}
		if a.Planned {
			planned[a.Key] = true
		} else if a.Severity != Info {
			raised[a.Key] = true
			all = append(all, a)
		}
	}
	stopped := stoppedSubjects(s)
	for _, a := range open {
		needsRunning := TypeOf(a.Type).needsRunning || a.Type == TypeSymptom
		hidden := planned[a.Key] || needsRunning && stopped[subject{a.Kind, a.Name}]
		if hidden && !raised[a.Key] {
			a.Muted = mutes.CoveringAll(MuteTargets(s, &a))
			all = append(all, a)
		}
	}
	return all
}

// stoppedSubjects returns the hosts and endpoints that are not running, although the deployment enables them.
func stoppedSubjects(s *api.Status) map[subject]bool {
	stopped := map[subject]bool{}
	for _, h := range s.Hosts {
		stopped[subject{"host", h.Name}] = h.State == "stopped"
	}
	// Only the hosts of an application's locations notice that its ports fail.
	observed := map[string]bool{}
	for _, l := range s.ReceiveLocations {
		application := appname.Of(l.Name)
		observed[application] = observed[application] || !stopped[subject{"host", l.Host}]
		stopped[subject{"location", l.Name}] = !l.Disabled && (l.Stopped || isPaused(l.State))
	}
	for _, p := range s.SendPorts {
		isObserved, hasLocations := observed[appname.Of(p.Name)]
		stopped[subject{"port", p.Name}] = isPaused(p.State) || hasLocations && !isObserved
	}
	return stopped
}

// isPaused reports whether an endpoint in the given state makes no attempts that would show a fault.
func isPaused(state string) bool { return state == "stopped" || state == "outside-window" }
