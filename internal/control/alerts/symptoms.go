package alerts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// An object that only waits for another object's outage raises no alert of its own. The outage's
// alert mentions it instead, and reaches its applications. Waiting must be known, never guessed
// from two faults at the same time. A host or port that an operator stopped is not an outage,
// because the items that wait for it may be late before the stop is notified.

// An object's outage has one ID in all its states. The values are those that earlier versions used
// for the most common state.
const (
	idNodeOutage     = "dead"
	idHostOutage     = "failed"
	idLocationOutage = "backing-off"
	idPortOutage     = "down"
	idStepsOutage    = "steps"
)

// briefOutage is how long an alert must last to be recorded. A shorter outage does not explain an older
// backlog. Otherwise, the two alerts of a flapping port would alternate, and neither would be sent.
const briefOutage = 30 * time.Second

// maxEffects is the maximum number of symptoms that an alert names.
const maxEffects = 5

// TypeSymptom is the type of a [Symptom] in the ledger. It never appears in a status.
const TypeSymptom = "symptom"

// Symptom is an alert that an outage's alert has absorbed. It is neither displayed nor sent. The status
// lists it for scripts, and the ledger records it, so that it counts in metrics and is resolved only
// when its condition ends.
type Symptom struct {
	alert   api.Attention
	outages []string // keys
}

// Alert returns the alert with its cause. It is also muted or planned if one of its outages is, so the
// status must have been through [Mutes.Mark].
func (y *Symptom) Alert(s *api.Status, mutes Mutes) api.Attention {
	a := y.alert
	a.Muted = mutes.CoveringAll(MuteTargets(s, &a))
	for i := range s.Attention {
		if outage := &s.Attention[i]; slices.Contains(y.outages, outage.Key) {
			a.Muted = cmp.Or(a.Muted, outage.Muted)
			a.Planned = a.Planned || outage.Planned
		}
	}
	a.CausedBy = slices.Min(y.outages)
	return a
}

// WithoutSymptoms returns the alerts to display.
func WithoutSymptoms(all []api.Attention) []api.Attention {
	return slices.DeleteFunc(slices.Clone(all), func(a api.Attention) bool { return a.CausedBy != "" })
}

// impact holds the effects of one outage, and the applications that they concern.
type impact struct{ effects, applications []string }

// outagesOf returns the keys of the objects' outages, or nil unless all of them have one.
func (l *list) outagesOf(objects []subject) (keys []string) {
	for _, of := range objects {
		if l.outages[of] == "" {
			return nil
		}
		keys = append(keys, l.outages[of])
	}
	return keys
}

// attribute adds an effect to the outages of the objects if all of them are down, and returns their
// keys. applications is nil for an endpoint, which waits only for objects of its own application.
func (l *list) attribute(effect string, applications []string, waitsFor ...subject) []string {
	keys := l.outagesOf(waitsFor)
	for _, key := range keys {
		l.addEffect(key, effect, applications)
	}
	return keys
}

func (l *list) addEffect(key, effect string, applications []string) {
	s := l.impacts[key]
	if !slices.Contains(s.effects, effect) {
		s.effects = append(s.effects, effect)
	}
	s.applications = append(s.applications, applications...)
	l.impacts[key] = s
}

func (s impact) addTo(a *api.Attention) {
	if len(s.effects) == 0 {
		return
	}
	text := strings.Join(s.effects[:min(len(s.effects), maxEffects)], ", ")
	if more := len(s.effects) - maxEffects; more > 0 {
		text += fmt.Sprintf(", and %d more", more)
	}
	a.Cause = strings.TrimPrefix(a.Cause+"; as a result, "+text, "; ")
	a.Applications = apitypes.AudienceOf(slices.Concat(a.Applications.Names(), s.applications)...)
}

func subjects(kind string, names []string) (all []subject) {
	for _, name := range names {
		all = append(all, subject{kind, name})
	}
	return all
}

func reasonOf(g *api.Left) reasons.Reason { return reasons.OfWait(g.Code, g.Subject, g.Reason) }

// awaitedPort returns the port that a location's items or error wait for, if any. An adapter can
// report any reason, so the ports of other applications do not count.
func awaitedPort(s *api.LocationStatus, why reasons.Reason) []subject {
	waits := why.Code == reasons.Port || why.Code == reasons.BehindPort || why.Code == reasons.SendFailed
	if waits && appname.Of(why.Subject) == appname.Of(s.Name) {
		return []subject{{"port", why.Subject}}
	}
	return nil
}

// awaitedByItems returns the steps or the port that a group of items waits for, if any.
func (l *list) awaitedByItems(s *api.LocationStatus, g *api.Left) []subject {
	if hasFailed(s.Steps) && (g.Code == reasons.Steps || g.Code == "" && g.Reason == s.Steps.Error) {
		return []subject{{"steps", s.Name}}
	}
	return slices.DeleteFunc(awaitedPort(s, reasonOf(g)), func(port subject) bool {
		down := l.downSince[port]
		return down != nil && time.Since(*down) < briefOutage && down.Sub(g.Since) > briefOutage
	})
}

// awaitedByLateItems returns the objects that a group of late items waits for. Items that wait for
// their turn are behind the location's other late items.
func (l *list) awaitedByLateItems(s *api.LocationStatus, g *api.Left) (objects []subject) {
	code := reasonOf(g).Code
	if code == reasons.SendFailed {
		return l.orRetries(l.awaitedByItems(s, g))
	}
	if code != reasons.Turn && code != reasons.AtBroker {
		return l.awaitedByItems(s, g)
	}
	for _, other := range s.Left {
		if other.Late {
			objects = append(objects, l.awaitedByItems(s, &other)...)
		}
	}
	return objects
}

// awaitedByDoubts returns the objects that must work before a location can resolve its doubts.
func (l *list) awaitedByDoubts(s *api.LocationStatus) []subject {
	if s.State == "stopped" && !s.Stopped {
		return []subject{{"host", s.Host}}
	}
	if l.facts.PortsInDoubt == nil || len(l.outages) == 0 {
		return nil
	}
	ports := l.facts.PortsInDoubt(s.Name)
	isForeign := func(port string) bool { return appname.Of(port) != appname.Of(s.Name) }
	if slices.ContainsFunc(ports, isForeign) { // the location has moved between applications
		return nil
	}
	return l.orRetries(subjects("port", ports))
}

// kindRetries is the kind of the outage of a port that is up but retrying. It explains the messages
// whose sends have failed, but not a backlog behind them.
const kindRetries = "retries"

// orRetries replaces each port that is not down with its retries.
func (l *list) orRetries(ports []subject) []subject {
	for i, port := range ports {
		if l.outages[port] == "" {
			ports[i].kind = kindRetries
		}
	}
	return ports
}
