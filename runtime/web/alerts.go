package web

import (
	"net/url"
	"regexp"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// alert is an alert prepared for display. Its command becomes a button or a link if there is one
// that does the same.
type alert struct {
	api.Attention

	Level   health.Level
	Page    string // the page with the details, if any
	Actions []action
	// Advice is the alert's action, without the lead-in to a command that is not shown. Command is
	// set if only a terminal can do what the alert advises.
	Advice, Command string
	// MuteLink leads to the form that mutes the alert, if the user can.
	MuteLink string
}

type alertsView struct {
	Alerts []alert
	Notes  []alert // need no action
	Mutes  []muteRow
	Form   muteForm
}

func alertsPage(r *request) (string, any, error) {
	return "Alerts", alertsView{Alerts: r.alerts(r.status.Attention), Notes: r.alerts(r.notes), Mutes: r.muteRows(), Form: r.muteForm()}, nil
}

// alerts prepares alerts for display, in the order of the status.
func (r *request) alerts(all []api.Attention) []alert {
	out := make([]alert, len(all))
	for i, a := range all {
		out[i] = alert{Attention: a, Level: health.OfAlert(a).Level, Page: pageOf(a), Advice: a.Action, Command: a.Order}
		out[i].MuteLink = r.muteLink(&a)
		if a.Muted != nil {
			out[i].Level = health.Off
		}
		post, verb := requestOf(a)
		if post != "" && r.mayResolve(a) {
			out[i].Actions = []action{{Label: capitalize(verb), Post: post}}
		}
		if a.EventAt != nil && r.mayResolve(a) {
			request := apitypes.AcknowledgeRequest{Kind: a.Kind, Name: a.Name}
			out[i].Actions = []action{command("Acknowledge", "acknowledgeAlerts").with(request)}
		}
		if post != "" || readOnlyCommand.MatchString(a.Order) {
			out[i].Advice, out[i].Command = leadIn.ReplaceAllString(a.Action, ""), ""
		}
	}
	return out
}

// mayResolve reports whether the user may run commands on the alert's object.
func (r *request) mayResolve(a api.Attention) bool {
	switch a.Kind {
	case "host":
		return r.mayOperate(a.Name, "")
	case "location":
		return r.mayOperate(r.health.HostOf(a.Kind, a.Name), a.Name)
	case "port":
		return r.mayOperate(r.health.HostOf(a.Kind, a.Name), "")
	}
	return r.may.OperateAll
}

var (
	// readOnlyCommand matches commands whose output the alert's page shows.
	readOnlyCommand = regexp.MustCompile(`^fairlead (host|node|location|port|message) (show|list|explain)\b`)
	leadIn          = regexp.MustCompile(`; (for details|to (list|see) [^;]*)$`)
)

// pageOf returns the page with details for an alert: the affected messages, or the object.
func pageOf(a api.Attention) string {
	switch messages := alerts.TypeOf(a.Type).Messages; {
	case messages == alerts.WithNotice:
		return "/messages?notice=" + a.Type
	case messages != "":
		q := url.Values{a.Kind: {a.Name}}
		if messages != alerts.AnyState {
			q.Set("state", messages)
		}
		return "/messages?" + q.Encode()
	case a.Kind == "cluster":
		return "/nodes"
	case a.Kind == "application":
		return "/deployments"
	case a.Kind != "":
		return pathOf(a.Kind, a.Name)
	}
	return ""
}

// remedies has the API request that resolves an alert, by the alert's type.
var remedies = map[string]struct{ route, verb string }{
	"host-stopped":       {"startHost", "start"},
	"host-failed":        {"resetHost", "reset"},
	"location-stopped":   {"startLocation", "start"},
	"port-stopped":       {"startPort", "start"},
	"node-draining":      {"resumeNode", "uncordon"},
	"node-paused":        {"resumeNode", "uncordon"},
	"node-quarantined":   {"resumeNode", "uncordon"},
	"data-dir-copied":    {"resumeNode", "uncordon"},
	"possible-duplicate": {"acknowledgePort", api.PortAcknowledge},
	"file-replaced":      {"acknowledgePort", api.PortAcknowledge},
	"response-lost":      {"acknowledgePort", api.PortAcknowledge},
}

func requestOf(a api.Attention) (path, verb string) {
	remedy, ok := remedies[a.Type]
	if !ok || a.Order == "" { // without a quorum, an alert has no command
		return "", ""
	}
	return apiPath(remedy.route, a.Name), remedy.verb
}
