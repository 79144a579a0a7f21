package alerts

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// dependencyRemedies has the remedy for each kind of dependency.
var dependencyRemedies = map[string]string{
	"mount":   "mount the file system or restore its server",
	"port":    "start the service or fix the network path to it",
	"command": "run the command as the service user to see its output, and fix the cause",
}

// dependencies adds an alert for each failed dependency of a host. If they explain why the host is
// not running, it adds one alert for all of them and reports true.
func (l *list) dependencies(h *api.HostStatus) (blocked bool) {
	if l.stoppedByOperator(h) {
		return false
	}
	failed := map[string][]apitypes.DependencyStatus{}
	for _, d := range h.Dependencies {
		if d.State == "failed" {
			failed[d.Name] = append(failed[d.Name], d)
		}
	}
	blocked = len(failed) > 0 && (h.State == "stopped" || h.State == "unowned")
	outage := alert{typ: typeHostBlocked, title: "host " + h.Name + " is not running", command: "fairlead host show " + h.Name}
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		var nodes, causes []string
		for _, d := range failed[name] {
			if nodes = append(nodes, d.Node); !slices.Contains(causes, d.Error) {
				causes = append(causes, d.Error)
			}
		}
		kind, _, _ := strings.Cut(name, " ")
		where := strings.Join(nodes, ", ")
		a := alert{
			typ: typeDependencyFailed, id: "dependency " + name, since: failed[name][0].Since,
			title:  "host " + h.Name + " cannot run on " + where,
			cause:  "dependency " + name + " failed (" + strings.Join(causes, "; ") + ")",
			action: dependencyRemedies[kind] + "; recovery is automatic; for details", command: "fairlead host show " + h.Name,
		}
		if !blocked {
			l.add(subject{"host", h.Name}, a)
			continue
		}
		outage.since = cmp.Or(outage.since, a.since)
		outage.cause = strings.TrimPrefix(outage.cause+"; "+a.cause+" on "+where, "; ")
		outage.action = cmp.Or(outage.action, a.action)
	}
	if blocked {
		l.addHostAlert(outage, h)
	}
	return blocked
}
