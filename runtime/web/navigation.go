package web

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/runtime/api"
)

type navigationGroup struct {
	Title   string
	Entries []navigationEntry
}

type navigationEntry struct {
	tab
	// Count is the number of alerts, and Level that of the worst.
	Count int
	Level health.Level
}

// navigation returns the main menu, with the entry for section marked.
func navigation(r *request, section string) []navigationGroup {
	entry := func(label, href string) navigationEntry {
		current := href == section
		if slices.Contains(filteredPages, href) {
			href = inApplication(href, r.application())
		}
		return navigationEntry{tab: tab{label, href, current}}
	}
	alerts := entry("Alerts", "/alerts")
	for _, a := range r.status.Attention {
		alerts.Count, alerts.Level = alerts.Count+1, max(alerts.Level, health.OfAlert(a).Level)
	}
	cluster := []navigationEntry{entry("Nodes", "/nodes"), entry("Adapters", "/adapters"), entry("Secrets", "/secrets")}
	if api.RoleOf(r.Request) != api.RoleLimited {
		cluster = append(cluster, entry("Tokens", "/tokens"), entry("Settings", "/settings"))
	}
	application := []navigationEntry{
		entry("Locations", "/locations"), entry("Routes", "/routes"), entry("Ports", "/ports"), entry("Queues", "/queues"),
		entry("Hosts", "/hosts"), entry("Deployments", "/deployments"),
	}
	if r.hasTables() {
		application = slices.Insert(application, 0, entry("Tables", "/tables"))
	}
	if r.may.Workbench {
		application = append(application, entry("Workbench", "/workbench"))
	}
	return []navigationGroup{
		{"Monitor", []navigationEntry{entry("Flow", "/"), alerts, entry("Messages", "/messages"), entry("Events", "/events")}},
		{"Application", application},
		{"Cluster", cluster},
		{"Help", []navigationEntry{entry("Manual", manualPath)}},
	}
}
