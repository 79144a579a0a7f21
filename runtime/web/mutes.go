package web

import (
	"cmp"
	"net/url"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// muteRow is a mute with the button that ends it.
type muteRow struct {
	apitypes.Mute
	Actions []action
}

// muteForm offers the objects of one kind that the user may mute.
type muteForm struct {
	Kinds          []tab
	Kind, Selected string
	Names          []string
}

func (r *request) mayMute(t alerts.MuteTarget) bool {
	available := r.status.Cluster.Quorum && r.may.Operate
	return available && t.Authorize(r.Context(), r.status) == nil
}

func (r *request) muteRows() (rows []muteRow) {
	list := extra(r, api.MuteLister.ListMutes)
	if list == nil {
		return nil
	}
	for _, m := range list.Mutes {
		target := alerts.MuteTargetOf(r.status, m.Kind, m.Name)
		selected := r.application() == "" || r.application() == target.Application()
		if !selected && m.Kind != "node" {
			continue
		}
		row := muteRow{Mute: m}
		if r.mayMute(target) {
			row.Actions = []action{command("Unmute", "unmuteAlerts").with(apitypes.UnmuteRequest{Kind: m.Kind, Name: m.Name})}
		}
		rows = append(rows, row)
	}
	return rows
}

func (r *request) muteForm() muteForm {
	form := muteForm{Kind: r.query.Get("kind"), Selected: r.query.Get("name")}
	for _, kind := range apitypes.MuteKinds {
		targets := only(alerts.MuteTargetsOfKind(r.status, kind), r.mayMute)
		if len(targets) == 0 {
			continue
		}
		form.Kind = cmp.Or(form.Kind, kind)
		form.Kinds = append(form.Kinds, tab{capitalize(kind), r.muteFormPath(url.Values{"kind": {kind}}), kind == form.Kind})
		if kind == form.Kind {
			for _, t := range targets {
				form.Names = append(form.Names, t.Name)
			}
		}
	}
	return form
}

// muteLink returns the path of the form that mutes an alert, or "" if that would have no effect.
func (r *request) muteLink(a *api.Attention) string {
	if a.Muted != nil {
		return ""
	}
	targets := alerts.MuteTargets(r.status, a)
	if len(targets) != 1 || !r.mayMute(targets[0]) {
		return ""
	}
	return r.muteFormPath(url.Values{"kind": {targets[0].Kind}, "name": {targets[0].Name}})
}

func (r *request) muteFormPath(query url.Values) string {
	if application := r.application(); application != "" {
		query.Set("application", application)
	}
	return "/alerts?" + query.Encode() + "#mute"
}
