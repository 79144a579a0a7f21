package alerts

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// stuck adds the alert for a process that was killed but has not exited.
func (l *list) stuck(node string, p *api.StuckProcess) {
	since, blocker := "", "it is blocked in the kernel"
	if p.Since != nil {
		since = " since " + clock(*p.Since, l.zone)
	}
	action := "the host resumes automatically when the process exits; if it does not, restart the machine"
	if len(p.Shares) > 0 {
		mountPoint, _, _ := strings.Cut(p.Shares[0], " (")
		blocker = strings.Join(p.Shares, " or ") + " is not responding"
		action = "the host resumes automatically when the share responds; to release it sooner, run `umount -f " + mountPoint + "` on " + node + ", which can help even if it reports that the mount is busy"
	}
	cause := fmt.Sprintf("process %d of adapter %s was killed but has not exited%s; %s", p.PID, p.Adapter, since, blocker)
	if p.State != "" {
		cause += " (" + p.State + ")"
	}
	if p.MayChange {
		cause += "; no other node can take over, because the process could still modify a file"
	}
	l.add(subject{"host", p.Host}, alert{
		typ: typeProcessStuck, id: "process of " + p.Adapter + " on " + node, since: p.Since,
		title: "host " + p.Host + " has a stuck process on " + node, cause: cause, action: action,
	})
}

// isStuck reports whether the host already has an alert for a stuck process.
func (l *list) isStuck(host string) bool {
	return slices.ContainsFunc(l.s.Nodes, func(n api.NodeStatus) bool {
		return slices.ContainsFunc(n.Stuck, func(p api.StuckProcess) bool { return p.Host == host })
	})
}

// isFailing reports whether an adapter is down, or is between two exits of a crash loop.
func isFailing(d api.HandlerStatus) bool {
	crashLoop := d.State == "running" && d.Error != ""
	return d.State == "failed" || crashLoop
}

// adapterAlert returns the alert for a host that stays on its node while one of its adapters fails.
func adapterAlert(h *api.HostStatus, d api.HandlerStatus) alert {
	a := alert{
		typ: typeHostFailed, since: h.Since, title: "host " + h.Name + " has failed on " + d.Node,
		cause:  d.Error + "; adapter " + d.Adapter + " restarts automatically",
		action: "fix the cause or roll back the deployment; for details", command: "fairlead host show " + h.Name,
	}
	if slices.ContainsFunc(h.Handlers, func(other api.HandlerStatus) bool { return other.Adapter != d.Adapter }) {
		a.cause += ", without stopping the host's other adapters"
	}
	return a
}

func (l *list) hosts() {
	starting := map[string][]*api.HostStatus{} // by application
	for i := range l.s.Hosts {
		h := &l.s.Hosts[i]
		a := alert{since: h.Since, planned: h.Planned, title: hostTitle(h), cause: hostReason(h, l.zone), command: "fairlead host show " + h.Name}
		failing := slices.IndexFunc(h.Handlers, isFailing)
		active := h.State == "running" || h.State == "failed"
		switch blocked := l.dependencies(h); {
		case blocked, l.isStuck(h.Name) && h.Owner != "":
			continue
		case active && failing >= 0:
			a = adapterAlert(h, h.Handlers[failing])
		case h.State == "failed":
			a.title = "host " + h.Name + " has failed"
			a.typ, a.action, a.command = typeHostFailed, "fix the cause, then retry immediately", "fairlead host reset "+h.Name
		case h.State == "unowned":
			a.typ, a.action = typeHostUnowned, "see why each node cannot own it"
		case l.stoppedByOperator(h):
			a = l.asStop(subject{"host", h.Name}, a)
			a.title, a.cause = "host "+h.Name+" was stopped by an operator", ""
			a.typ, a.action, a.command = typeHostStopped, "start it when ready", "fairlead host start "+h.Name
		case h.State == "stopped":
			a.cause = "no node is running it"
			a.typ, a.action = typeHostNotRunning, "start a member that has its adapters; for details"
		case h.State == "starting":
			application := appname.Of(h.Name)
			starting[application] = append(starting[application], h)
			continue
		default:
			continue
		}
		l.addHostAlert(a, h)
	}
	for _, application := range slices.Sorted(maps.Keys(starting)) {
		l.startingHosts(starting[application])
	}
}

// addHostAlert adds one alert for hosts that are not running. Its subject is the first of them.
func (l *list) addHostAlert(a alert, hosts ...*api.HostStatus) {
	of := subject{"host", hosts[0].Name}
	a.id = idHostOutage
	l.add(of, a)
	if a.planned || a.typ == typeHostStopped {
		return
	}
	for _, h := range hosts {
		l.outages[subject{"host", h.Name}] = of.key(a.id)
	}
}

func (l *list) startingHosts(starting []*api.HostStatus) {
	h := starting[0]
	title := "host " + h.Name + " is still starting"
	if more := len(starting) - 1; more > 0 {
		title = "host " + h.Name + " and " + humanize.Plural(more, "other host") + " are still starting"
	}
	l.addHostAlert(alert{
		typ: typeHostStarting, title: title, cause: hostReason(h, l.zone),
		action: "if this persists, see what it is waiting for", command: "fairlead host show " + h.Name,
	}, starting...)
}

// addresses adds an alert for each floating address that its owner cannot add.
func (l *list) addresses() {
	seen := map[string]bool{} // every host of a group reports the address
	for _, h := range l.s.Hosts {
		for _, a := range h.Addresses {
			if a.State != "failed" || seen[a.Address] {
				continue
			}
			seen[a.Address] = true
			l.add(subject{"host", h.Name}, alert{
				typ: typeAddressFailed, id: "address " + a.Address, title: "address " + a.Address + " of host " + h.Name + " is down on " + h.Owner,
				cause: a.Reason, action: "retrying automatically; for details", command: "fairlead host show " + h.Name,
			})
		}
	}
}

// drills adds an alert for each host whose latest drill failed.
func (l *list) drills() {
	for _, h := range l.s.Hosts {
		if d := h.LastDrill; d != nil && !d.Passed {
			l.add(subject{"host", h.Name}, alert{
				typ: typeDrillFailed, id: failoverPrefix + "drill", since: &d.At,
				title: "host " + h.Name + " failed its failover drill", cause: strings.TrimSuffix(d.Summary, "."),
				action: "fix the cause, then clear this alert with a drill that passes", command: "fairlead host drill " + h.Name,
			})
		}
	}
}
