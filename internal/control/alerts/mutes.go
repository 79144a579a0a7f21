package alerts

import (
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Mutes holds the mutes that are in force, in the order in which they end.
type Mutes []apitypes.Mute

// Covering returns the last mute to end among those of a target, its host and its application, or nil.
func (ms Mutes) Covering(t MuteTarget) *apitypes.Mute {
	levels := []subject{{t.Kind, t.Name}, {"host", t.Host}, {"application", t.Application()}}
	for i, m := range slices.Backward(ms) {
		if slices.Contains(levels, subject{m.Kind, m.Name}) {
			return &ms[i]
		}
	}
	return nil
}

// CoveringAll returns nil unless every target is muted, and otherwise the mute that ends first.
func (ms Mutes) CoveringAll(targets []MuteTarget) (first *apitypes.Mute) {
	for _, t := range targets {
		m := ms.Covering(t)
		if m == nil {
			return nil
		}
		if first == nil || m.Until.Before(first.Until) {
			first = m
		}
	}
	return first
}

// Mark sets Muted in the alerts of a status, which must have all applications, and moves those alerts last.
func (ms Mutes) Mark(s *api.Status) {
	if len(ms) == 0 {
		return
	}
	for i := range s.Attention {
		a := &s.Attention[i]
		a.Muted = ms.CoveringAll(MuteTargets(s, a))
	}
	sortAlerts(s.Attention)
}

// MuteTargets returns the objects that must all be muted to mute an alert, or nil if nothing mutes it.
func MuteTargets(s *api.Status, a *api.Attention) (targets []MuteTarget) {
	switch TypeOf(a.Type).mutedBy {
	case nothing:
		return nil
	case onlyApplication:
		if users := a.Applications.Names(); len(users) == 1 {
			return []MuteTarget{{Kind: "application", Name: users[0]}}
		}
		return nil
	case startingHosts:
		for i := range s.Hosts {
			if h := &s.Hosts[i]; h.State == "starting" && a.Applications.Has(appname.Of(h.Name)) {
				targets = append(targets, MuteTarget{Kind: "host", Name: h.Name})
			}
		}
		return targets
	}
	target := MuteTargetOf(s, a.Kind, a.Name)
	isOther := func(application string) bool { return application != target.Application() }
	shared := a.Kind != "node" && slices.ContainsFunc(a.Applications.Names(), isOther)
	if shared || !slices.Contains(apitypes.MuteKinds, a.Kind) {
		return nil
	}
	return []MuteTarget{target}
}

// MuteText describes an alert's mute. It returns "" for nil.
func MuteText(m *apitypes.Mute) string {
	if m == nil {
		return ""
	}
	return fmt.Sprintf("muted until %s by %s: %s", dateTime(&m.Until, time.Local), m.By, m.Reason)
}
