package web

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// eventRow is an event with links to its object and message.
type eventRow struct {
	api.Event

	// Object is empty for an event about the cluster. Page is empty if the object no longer exists.
	Object, Page string
	// Message is the ID of the message that the event is about, if any.
	Message string
	// HasNodeTime is true if an alert's text contains a time in the node's time zone, which is not recorded.
	HasNodeTime bool
}

var timeOfDay = regexp.MustCompile(` \d\d:\d\d\b`)

// objectOf returns the most specific object that an event names.
func objectOf(e api.Event) (kind, name string) {
	switch {
	case e.Subject.Name != "" && e.Subject.Kind != "cluster":
		return e.Subject.Kind, e.Subject.Name
	case e.Kind == "deployed", e.Application != "":
		return "application", cmp.Or(e.Application, appname.Default)
	case e.Host != "":
		return "host", e.Host
	case e.Group != "":
		return "group", e.Group
	}
	return "node", e.Node
}

func (r *request) eventRow(e api.Event) eventRow {
	kind, name := objectOf(e)
	row := eventRow{Event: e, Object: name, Page: r.existingPage(kind, name), Message: e.Subject.Message}
	row.HasNodeTime = strings.HasPrefix(e.Kind, "attention-") && timeOfDay.MatchString(e.Text)
	return row
}

// existingPage returns an object's page, or "" if it has none. A group links to its first host.
func (r *request) existingPage(kind, name string) string {
	exists := false
	switch kind {
	case "application":
		return inApplication("/deployments", name)
	case "group":
		if i := slices.IndexFunc(r.status.Hosts, func(h api.HostStatus) bool { return h.Group == name }); i >= 0 {
			return pathOf("host", r.status.Hosts[i].Name)
		}
	case "host":
		exists = slices.ContainsFunc(r.status.Hosts, func(h api.HostStatus) bool { return h.Name == name })
	case "node":
		exists = slices.ContainsFunc(r.status.Nodes, func(n api.NodeStatus) bool { return n.Name == name })
	default:
		exists = r.health.HostOf(kind, name) != ""
	}
	if !exists {
		return ""
	}
	return pathOf(kind, name)
}

// eventTitles has the kinds of events whose names mean little to users.
var eventTitles = map[string]string{
	"attention-needed": "Alert raised", "attention-over": "Resolved",
	"node-expired": "Node lost", "node-left": "Node shut down",
	"node-paused": "Node cordoned", "node-resumed": "Node uncordoned",
	"group-owned": "New owner", "group-unowned": "No owner", "group-resumed": "Group unpinned",
	"fates-ended": "Items forgotten", "token-made": "Token created", "backup-made": "Backup created",
	"cluster-set": "Settings changed", "cluster-founded": "Cluster created", "queue-put": "Added to queue",
}

func eventTitle(kind string) string {
	return cmp.Or(eventTitles[kind], capitalize(strings.ReplaceAll(kind, "-", " ")))
}
