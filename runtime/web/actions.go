package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// permissions says which commands a user may run. The API checks them again.
type permissions struct {
	// Operate covers the objects in the user's scope, and OperateAll also nodes and queues.
	Operate, OperateAll, Admin bool
	// Edit covers deploying and rolling back. ReadOnly is true if a setting forbids that.
	Edit, ReadOnly bool
	// Workbench is like Edit, but also true in a read-only console.
	Workbench bool
	// Keyless is true if the user signed in at another port, so that admin routes would refuse.
	Keyless bool
	// ReadQueues and Diagnose are the parts of OperateAll and Admin that work without a quorum.
	ReadQueues, Diagnose bool
}

func permissionsOf(r *http.Request) permissions {
	role, who := api.RoleOf(r), api.PrincipalFrom(r.Context())
	operate := role == api.RoleOperator || role == api.RoleAdmin
	inSome := func(right appname.Right) bool { return len(api.ApplicationsWith(r.Context(), right).Names) > 0 }
	may := permissions{
		Operate: operate || inSome(appname.Operate), OperateAll: operate && (who == nil || who.All()),
		Admin: role == api.RoleAdmin, Edit: role == api.RoleAdmin || inSome(appname.Deploy),
	}
	may.Keyless = api.LacksSessionKey(r) && may.Edit
	may.Admin = may.Admin && !may.Keyless
	may.ReadQueues = may.OperateAll
	may.Diagnose = may.Admin
	may.Workbench = may.Edit
	return may
}

// withoutQuorum removes the commands on the cluster, its nodes and its queues.
func (may permissions) withoutQuorum() permissions {
	may.OperateAll = false
	may.Admin = false
	return may
}

// mayOperate reports whether the user may run commands on a host, or on one of its locations.
// Commands need a quorum.
func (r *request) mayOperate(host, location string) bool {
	return r.status.Cluster.Quorum && r.isOperatorOf(host, location)
}

func (r *request) mayOperateLocation(name string) bool {
	return r.mayOperate(r.health.HostOf("location", name), name)
}

func (r *request) isOperatorOf(host, location string) bool {
	return r.may.Operate && api.Authorize(r.Context(), api.Target{Host: host, Group: r.health.Group(host), Location: location}) == nil
}

// action is a button that sends a command to the API.
type action struct {
	Label, Post string
	// Body is JSON. Ask, if set, must be confirmed first.
	Body, Ask string
	Danger    bool
	// Preview adds the result of a dry run to Ask.
	Preview bool
}

// pathOf returns the path of an object's page, such as /ports/erp.
func pathOf(kind, name string) string { return "/" + kind + "s/" + url.PathEscape(name) }

// apiPaths has the paths of the API's routes, by ID.
var apiPaths = api.Paths()

// apiPath returns the path of an API route, with its wildcards replaced by values.
// TestConsoleUsesDeclaredRoutes checks the IDs.
func apiPath(id string, values ...string) string { return routes.Fill(apiPaths[id], values...) }

// command returns a button for the API route with the given ID.
func command(label, id string, values ...string) action {
	return action{Label: label, Post: apiPath(id, values...)}
}

func (a action) asking(format string, args ...any) action {
	a.Ask = fmt.Sprintf(format, args...)
	return a
}

func (a action) with(body any) action {
	data, _ := json.Marshal(body) // cannot fail for the API's types
	a.Body = string(data)
	return a
}

func (a action) dangerous() action {
	a.Danger = true
	return a
}

func (r *request) locationActions(l *api.LocationStatus) []action {
	switch {
	case !r.mayOperate(l.Host, l.Name) || l.Disabled:
		return nil
	case l.Stopped:
		return []action{command("Start", "startLocation", l.Name)}
	}
	stop := command("Stop", "stopLocation", l.Name).asking("Stop location %s? It receives nothing until you start it again.", l.Name)
	paused := l.State == "stopped" || l.State == "outside-window" || l.Node == ""
	if paused || l.Pushed {
		return []action{stop}
	}
	return []action{command("Poll now", "pollLocation", l.Name), stop}
}

func (r *request) portActions(p *api.PortStatus) []action {
	switch {
	case !r.mayOperate(p.Host, ""):
		return nil
	case p.Stopped:
		return []action{command("Start", "startPort", p.Name)}
	}
	stop := command("Stop", "stopPort", p.Name).asking("Stop port %s? Its messages wait until you start it again.", p.Name)
	if p.Retrying > 0 && p.State != "outside-window" {
		return []action{command("Retry now", "startPort", p.Name), stop}
	}
	return []action{stop}
}

func (r *request) hostActions(h *api.HostStatus) (all []action) {
	if !r.mayOperate(h.Name, "") {
		return nil
	}
	if h.Standby != "" {
		all = append(all, command("Move", "moveHost", h.Name).asking("Move %s to another node?", r.withGroup(h)))
	}
	if h.Pinned != "" {
		all = append(all, command("Unpin", "resumeHost", h.Name))
	}
	if h.Failures > 0 || h.State == "failed" {
		all = append(all, command("Reset", "resetHost", h.Name))
	}
	if h.State == "stopped" {
		return append(all, command("Start", "startHost", h.Name))
	}
	return append(all, command("Stop", "stopHost", h.Name).asking("Stop host %s? Its locations and ports stop until you start it again.", h.Name))
}

func (r *request) nodeActions(n *api.NodeStatus) []action {
	drain := command("Drain", "drainNode", n.Name).asking("Drain node %s? Its hosts move to other nodes.", n.Name)
	if why := alerts.DrainObstacle(r.status, n.Name); why != "" {
		drain = drain.asking("Drain node %s? %s.", n.Name, capitalize(why))
	}
	uncordon := command("Uncordon", "resumeNode", n.Name)
	switch gone := n.State == "dead" || n.State == "left"; {
	case !r.may.OperateAll, gone && !r.may.Admin:
		return nil
	case gone:
		return []action{command("Remove", "removeNode", n.Name).dangerous().asking("Remove node %s and revoke its certificate?", n.Name)}
	case n.State == "draining":
		return []action{uncordon}
	case n.State == "paused", n.State == "quarantined":
		return []action{uncordon, drain}
	}
	return []action{command("Cordon", "pauseNode", n.Name), drain}
}
