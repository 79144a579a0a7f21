package alerts

import (
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

const (
	// nodeCommand starts the command in the reason for a quarantine.
	nodeCommand     = "fairlead node "
	uncordonCommand = nodeCommand + "uncordon"
)

func (l *list) node(n *api.NodeStatus) {
	of := subject{"node", n.Name}
	l.nodeNotifyFailure(n)
	if n.NotifyWarning != "" {
		l.add(of, alert{
			typ: typeCertificateExpiring, id: "notify certificate",
			title: "a certificate for the notifications of node " + n.Name + " must be replaced", cause: n.NotifyWarning,
			action: "replace the file or secret named in the notify setting; the node reloads it automatically",
		})
	}
	for i := range n.Stuck {
		l.stuck(n.Name, &n.Stuck[i])
	}
	l.setup(n)
	l.dataDir(n)
	l.journal(n)
	l.transition(n)
	l.queueServer(n)
	l.nodeState(n)
}

// transition adds the only alert about a node that is not fully working because it is starting or
// shutting down. Its text is fixed, so that teams can read it.
func (l *list) transition(n *api.NodeStatus) {
	of, phase := subject{"node", n.Name}, l.facts.Transitions[n.Name]
	lags := slices.ContainsFunc(queuesOf(l.s.Nodes), func(q api.Queue) bool { return slices.Contains(q.Missing, n.Name) })
	if phase != "" && (n.State == "suspect" || isQueueServerStarting(n) || lags) {
		l.outages[of] = of.key(idNodeOutage)
		l.add(of, alert{
			typ: typeNodeSuspect, id: idNodeOutage, title: "node " + n.Name + " is " + phase,
			action: "do not stop another node yet; if this persists, check the node's log",
		})
	}
}

// nodeState adds the alert for a node that is neither alive nor shut down.
func (l *list) nodeState(n *api.NodeStatus) {
	of := subject{"node", n.Name}
	a := alert{id: n.State, title: "node " + n.Name + " is " + n.State, cause: n.Reason}
	uncordon := uncordonCommand + " " + n.Name
	switch {
	case n.State == "alive", n.State == "left", n.State == "suspect" && l.facts.Transitions[n.Name] != "":
	case n.State == "dead":
		a.id = idNodeOutage
		l.outages[of] = of.key(a.id)
		a.typ, a.action, a.command = typeNodeDead, "start it, or remove it permanently", "fairlead node remove "+n.Name
		l.addNeedingQuorum(of, a, "start it or restore its network connection")
	case n.State == "draining", n.State == "paused":
		if a.typ = typeNodePaused; n.State == "draining" {
			a.typ = typeNodeDraining
		}
		if IsDrained(l.s, n) {
			a.title = "node " + n.Name + " is drained"
		}
		a.cause, _, _ = strings.Cut(n.Reason, ";") // the rest repeats the action
		a.action, a.command = "uncordon it when maintenance is done", uncordon
		l.addNeedingQuorum(of, l.asStop(of, a), "uncordon it after quorum is restored")
	case n.State == "quarantined" && !l.facts.Overloaded[n.Name]:
		// Drop the reason's last clause, which repeats the command.
		before, _, found := strings.Cut(n.Reason, nodeCommand)
		if end := strings.LastIndexAny(before, ",;"); found && end > 0 {
			a.cause = n.Reason[:end]
		}
		a.typ, a.action, a.command = typeNodeQuarantined, "check its log for the cause, then wait or end the quarantine", uncordon
		l.addNeedingQuorum(of, a, "check its log for the cause")
	case n.State == "quarantined": // overloaded, which no command fixes
		a.cause, _, _ = strings.Cut(n.Reason, ";")
		a.typ, a.action = typeNodeOverloaded, "add CPUs to the node or nodes to the cluster"
		l.add(of, a)
	default:
		a.id = idNodeOutage
		a.typ, a.action = typeNodeSuspect, "if this persists, check the node's log and run `fairlead doctor` on it"
		l.add(of, a)
	}
}

// IsDrained reports whether a draining node has handed over all of its clustered hosts.
func IsDrained(s *api.Status, n *api.NodeStatus) bool {
	owns := func(h api.HostStatus) bool { return h.Owner == n.Name }
	return n.State == "draining" && !slices.ContainsFunc(s.Hosts, owns)
}

func (l *list) absentNodes() {
	for _, name := range l.s.Cluster.AbsentNodes {
		l.add(subject{"node", name}, alert{
			typ: typeNodeAbsent, id: "absent",
			title: "node " + name + " was admitted but has never connected", cause: "it is not running, or gossip cannot reach it",
			action:  "start it and open every node's listen.gossip port for TCP and UDP, or remove it permanently",
			command: "fairlead node remove " + name,
		})
	}
}

// clocks adds one alert, whose key stays the same when it cannot tell which node is wrong.
func (l *list) clocks() {
	nodes, skew := l.facts.WrongClocks, l.facts.ClockSkew.Round(time.Second).String()
	if len(nodes) == 0 {
		return
	}
	title := "the clock of node " + nodes[0] + " differs from the others by " + skew
	if len(nodes) > 1 {
		title = "the clocks of nodes " + strings.Join(nodes, " and ") + " are out of sync by up to " + skew
	}
	l.add(l.clusterSubject(), alert{
		typ: typeClockSkew, id: "clocks", title: title, cause: "receipts and events can get the wrong time",
		action: "synchronize every node's clock with NTP",
	})
}

// setup adds the alerts about a node that cannot do any work as it is configured.
func (l *list) setup(n *api.NodeStatus) {
	of := subject{"node", n.Name}
	if n.Role == "member" && n.State == "alive" && len(n.Adapters) == 0 {
		l.add(of, alert{
			typ: typeNoAdapters, id: "adapters",
			title: "node " + n.Name + " has no adapters", cause: "none is installed or none starts, so it cannot run any endpoint",
			action: "fix any failure that `fairlead adapter list` shows on it, or run `fairlead adapter install` there or set node.adapter_dirs, then restart the node",
		})
	}
	// Several nodes often watch the same file. Report each error once.
	first := slices.IndexFunc(l.s.Nodes, func(o api.NodeStatus) bool { return o.DeployFileError == n.DeployFileError })
	if n.DeployFileError != "" && l.s.Nodes[first].Name == n.Name {
		a := alert{
			typ: typeDeployFileError, id: "deploy file",
			title: "node " + n.Name + " cannot apply its deploy file", cause: n.DeployFileError, action: "fix the file",
		}
		if i := strings.LastIndex(a.cause, "; "); i > 0 { // the error's last clause is its remedy
			a.cause, a.action = a.cause[:i], a.cause[i+2:]
		}
		l.add(of, a)
	}
}
