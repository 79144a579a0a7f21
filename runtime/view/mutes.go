package view

import (
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// ListMutes implements api.MuteLister.
func (v *View) ListMutes(context.Context) (*apitypes.MuteList, error) {
	return &apitypes.MuteList{Mutes: v.mutes()}, nil
}

func (v *View) mutes() alerts.Mutes {
	mutes := alerts.Mutes{}
	v.cfg.Ledger.View(func(s *pb.State) {
		for _, m := range ledger.MutesAt(s, time.Now()) {
			if m.Kind == ledger.MuteOfEvents {
				continue
			}
			mutes = append(mutes, apitypes.Mute{
				Kind: m.Kind, Name: m.Name, Reason: m.Reason, By: m.By,
				Since: time.UnixMilli(m.SinceMs).UTC(), Until: time.UnixMilli(m.UntilMs).UTC(),
			})
		}
	})
	slices.SortStableFunc(mutes, func(a, b apitypes.Mute) int { return a.Until.Compare(b.Until) })
	return mutes
}

// acknowledgments returns the value of [alerts.Facts.Acknowledged].
func acknowledgments(s *pb.State) map[string]time.Time {
	all := map[string]time.Time{}
	for _, m := range ledger.MutesAt(s, time.Now()) {
		if m.Kind == ledger.MuteOfEvents {
			all[m.Name] = time.UnixMilli(m.SinceMs)
		}
	}
	return all
}

// mutedObjects returns the names of the muted nodes, groups, locations and ports, by kind.
func (v *View) mutedObjects() map[string][]string {
	mutes := v.mutes()
	muted := map[string][]string{}
	for _, m := range mutes {
		if m.Kind == "node" {
			muted["node"] = append(muted["node"], m.Name)
		}
	}
	if newest := v.cfg.Deployed.Newest(); newest != nil {
		addMutedDeployment(muted, mutes, newest.Deployment)
	}
	return muted
}

func addMutedDeployment(muted map[string][]string, mutes alerts.Mutes, d *config.Deployment) {
	add := func(kind, name string, targets ...alerts.MuteTarget) {
		if mutes.CoveringAll(targets) != nil {
			muted[kind] = append(muted[kind], name)
		}
	}
	for name, l := range d.ReceiveLocations {
		add("location", name, alerts.MuteTarget{Kind: "location", Name: name, Host: l.Host})
	}
	for name, p := range d.SendPorts {
		add("port", name, alerts.MuteTarget{Kind: "port", Name: name, Host: p.Host})
	}
	groups := map[string][]alerts.MuteTarget{}
	for name, h := range d.Hosts {
		if group := d.GroupOf(name); h.Clustered {
			groups[group] = append(groups[group], alerts.MuteTarget{Kind: "host", Name: name})
		}
	}
	for name, hosts := range groups {
		add("group", name, hosts...)
	}
}
