package alerts

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// A recorded alert lasts until its fault is seen to end. That cannot be seen while its subject is
// stopped or outside its window, or while a port is untested after a restart.

// ToRecord returns the alerts that the ledger should have open, given the ones that it has open now.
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
	idle := idleSubjects(s)
	for _, a := range open {
		of := subject{a.Kind, a.Name}
		unobserved := stopped[of] || idle.closed[of] || idle.untested[a.Key]
		needsRunning := TypeOf(a.Type).needsRunning || a.Type == TypeSymptom
		hidden := planned[a.Key] || needsRunning && unobserved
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
		stopped[subject{"location", l.Name}] = !l.Disabled && (l.Stopped || l.State == "stopped")
	}
	for _, p := range s.SendPorts {
		isObserved, hasLocations := observed[appname.Of(p.Name)]
		stopped[subject{"port", p.Name}] = p.State == "stopped" || hasLocations && !isObserved
	}
	return stopped
}

// idleSubjects returns the endpoints that run, but make no attempt that would show a fault.
func idleSubjects(s *api.Status) idleSet {
	idle := idleSet{closed: map[subject]bool{}, untested: map[string]bool{}}
	for _, l := range s.ReceiveLocations {
		idle.closed[subject{"location", l.Name}] = l.State == "outside-window"
	}
	for _, p := range s.SendPorts {
		idle.closed[subject{"port", p.Name}] = p.State == "outside-window"
		idle.untested[PortOutageKey(p.Name)] = p.State == "ready" && p.Untested
	}
	return idle
}

type idleSet struct {
	closed   map[subject]bool
	untested map[string]bool // by the key of the port's outage
}

// unobserved adds the recorded alerts of idle endpoints. A stopped object has the stop's alert instead.
func (l *list) unobserved() {
	if l.facts.Recording {
		return
	}
	idle := idleSubjects(l.s)
	for _, was := range l.facts.Recorded {
		if !TypeOf(was.Type).needsRunning || l.has(was.Key) {
			continue
		}
		of := subject{was.Kind, was.Name}
		summary, _, _ := strings.Cut(was.Text, "; ") // the counts and advice that follow are out of date
		a := alert{typ: was.Type, id: strings.TrimPrefix(was.Key, of.key("")), cause: "the alert was \"" + summary + "\""}
		switch {
		case idle.closed[of]:
			a.title = of.kind + " " + of.name + " had an open alert when its window closed"
			a.action = "fix the cause; it is checked again when the window opens"
		case idle.untested[was.Key]:
			a.title = "port " + of.name + " was failing before a restart or failover"
			a.action = idlePortAction(of.name)
		default:
			continue
		}
		l.add(of, a)
	}
}

// hasUnobservedOutage reports whether a port's alert stays open because the port has not been tried again.
func (l *list) hasUnobservedOutage(p *api.PortStatus) bool {
	if !p.Untested || p.State != "ready" && p.State != "outside-window" {
		return false
	}
	return slices.ContainsFunc(l.facts.Recorded, func(a api.Attention) bool {
		return a.Key == PortOutageKey(p.Name) && a.Type == typePortFailing
	})
}

func (l *list) has(key string) bool {
	return slices.ContainsFunc(l.alerts, func(a api.Attention) bool { return a.Key == key }) ||
		slices.ContainsFunc(l.symptoms, func(y Symptom) bool { return y.alert.Key == key })
}
