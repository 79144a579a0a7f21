package web

import (
	"cmp"
	"net/url"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// filteredPages are the pages that the application filter applies to. The filter is a convenience:
// the backend has already removed what the user may not see.
var filteredPages = []string{"/", "/alerts", "/messages", "/events", "/locations", "/routes", "/ports", "/tables", "/queues", "/hosts", "/deployments"}

// application returns the selected application, or "" for all. It ignores an invalid name.
func (r *request) application() string {
	if name := r.query.Get("application"); appname.Valid(name) {
		return name
	}
	return ""
}

// shows reports whether a full name passes the application filter.
func (r *request) shows(name string) bool {
	return r.application() == "" || r.application() == appname.Of(name)
}

// showsEvent hides only the events that are known to belong to another application.
func (r *request) showsEvent(e api.Event) bool {
	kind, name := objectOf(e)
	if kind == "application" {
		return r.application() == "" || r.application() == name
	}
	return kind == "node" || r.shows(name)
}

// inApplication adds an application, if any, to a path.
func inApplication(path, application string) string {
	if application == "" {
		return path
	}
	return path + "?application=" + url.QueryEscape(application)
}

// applicationChoices returns the filter's options, or nil if there is nothing to choose.
func (r *request) applicationChoices() (names []string) {
	for _, a := range extra(r, api.ApplicationStore.Applications) {
		names = append(names, a.Name)
	}
	if selected := r.application(); selected != "" && !slices.Contains(names, selected) {
		return append(names, selected)
	}
	if r.application() == "" && slices.Equal(names, []string{appname.Default}) {
		return nil
	}
	return names
}

// filterStatus keeps the alerts about nodes and the cluster, which affect every application.
func (r *request) filterStatus() {
	if r.application() == "" {
		return
	}
	s := *r.status
	s.Hosts = only(s.Hosts, func(h api.HostStatus) bool { return r.shows(h.Name) })
	s.ReceiveLocations = only(s.ReceiveLocations, func(l api.LocationStatus) bool { return r.shows(l.Name) })
	s.FormerSources = only(s.FormerSources, func(f api.FormerSource) bool { return r.shows(f.Location) })
	s.SendPorts = only(s.SendPorts, func(p api.PortStatus) bool { return r.shows(p.Name) })
	s.Attention = only(s.Attention, func(a api.Attention) bool { return alerts.Affects(a, r.application()) })
	r.status = &s
}

func only[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}

// mayDeploy reports whether the user may change an application in the console.
func (r *request) mayDeploy(application string) bool {
	return r.may.Edit && api.ApplicationsWith(r.Context(), appname.Deploy).Has(application)
}

// missingDeployRight names what the user lacks for the commands that need the deploy right, or returns "".
// Correcting and erasing a message need that right, but change no deployment, so console.read_only allows them.
func (r *request) missingDeployRight(application string) string {
	switch {
	case r.may.Keyless:
		return "a sign-in at this address"
	case !r.may.Workbench || !api.ApplicationsWith(r.Context(), appname.Deploy).Has(application):
		return "the admin role, or the right to deploy application " + application
	}
	return ""
}

// editedApplication returns the application that the editor opens for a link without an object.
func (r *request) editedApplication() string {
	if names := api.ApplicationsWith(r.Context(), appname.Deploy).Names; len(names) > 0 && !r.mayDeploy(appname.Default) {
		return cmp.Or(r.application(), slices.Min(names))
	}
	return cmp.Or(r.application(), appname.Default)
}
