package alerts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// kindReplicas is the kind of the outage of all queue replicas on a node.
const kindReplicas = "replicas"

// queueServer adds the alerts about a node's queue server.
func (l *list) queueServer(n *api.NodeStatus) {
	q := n.QueueServer
	if q == nil {
		return
	}
	of, server := subject{"node", n.Name}, "the queue server of node "+n.Name
	l.queueResets(q)
	l.queueDamage(n)
	if q.Damaged {
		return
	}
	if q.State != "running" {
		a := alert{
			typ: typeQueueServerDown, id: "queue server", title: server + " has failed", cause: q.Reason,
			action: "if this persists, check the node's log",
		}
		if isQueueServerStarting(n) {
			a.title, a.symptomOf = server+" is starting", l.outagesOf([]subject{of})
		}
		l.add(of, a)
		return
	}
	if q.Bytes > q.MaxBytes/5*4 {
		title, effect := server+" is almost full", ""
		if q.Bytes >= q.MaxBytes {
			title, effect = server+" is full", ", and writers are waiting"
		}
		l.add(of, alert{
			typ: typeQueueStorageLow, id: "queue server's disk", title: title,
			cause:  fmt.Sprintf("it has used %d of %d MiB%s%s", q.Bytes>>20, q.MaxBytes>>20, longest(l.s.Nodes), effect),
			action: "delivered messages keep their space for up to ten minutes; make sure that the queues are being read, free up disk space, or raise queue_server.max_bytes; to see the backlogs", command: "fairlead queue list",
		})
	}
	if q.ClientProblem != "" && !l.s.Cluster.Rehearsal { // a rehearsal keeps the port closed
		l.add(of, alert{
			typ: typeQueuePortClosed, id: "queue port for applications",
			title: "applications cannot connect to the queues on node " + n.Name, cause: q.ClientProblem,
			action: "check the node's queue_server settings and its log",
		})
	}
}

func isQueueServerStarting(n *api.NodeStatus) bool {
	return n.QueueServer != nil && n.QueueServer.State == "starting"
}

// queuesOf returns each queue once. If servers disagree, the report that it is unavailable wins.
func queuesOf(nodes []api.NodeStatus) (all []api.Queue) {
	index := map[string]int{}
	for _, n := range nodes {
		if n.QueueServer == nil || n.QueueServer.State != "running" {
			continue
		}
		for _, q := range n.QueueServer.Queues {
			if i, seen := index[q.Name]; !seen {
				index[q.Name] = len(all)
				all = append(all, q)
			} else if q.Unavailable {
				all[i] = q
			}
		}
	}
	return all
}

// queues adds the alerts about queues whose messages do not move.
func (l *list) queues() {
	l.queueLosses()
	for _, q := range queuesOf(l.s.Nodes) {
		l.queueReaders(q)
		if q.Unavailable {
			l.add(l.clusterSubject(), alert{
				typ: typeQueueUnavailable, id: "leader of queue " + q.Name, applications: l.usersOf(q.Name),
				title: "queue " + q.Name + " is unavailable", cause: "fewer than a majority of its replicas are running",
				action: "start the nodes that store it, and keep their data directories; removing them can lose its newest messages",
			})
		}
	}
}

// replicas adds the alerts about missing replicas: one for each node that is down, and one for each
// queue that those do not cover.
func (l *list) replicas() {
	queues := slices.DeleteFunc(queuesOf(l.s.Nodes), func(q api.Queue) bool { return q.Unavailable })
	var missing []string
	for i := range queues {
		queues[i].Missing = l.nameAbsentNode(queues[i].Missing)
		missing = append(missing, queues[i].Missing...)
	}
	slices.Sort(missing)
	for _, node := range slices.Compact(missing) {
		if l.isQueueServerDown(node) {
			l.nodeReplicas(node, queues)
		}
	}
	for _, q := range queues {
		l.queueReplicas(q)
	}
}

// nameAbsentNode replaces natsstore.AbsentNode with the name of the only voter that gossip has not seen.
func (l *list) nameAbsentNode(nodes []string) []string {
	unseen := slices.DeleteFunc(slices.Clone(l.s.Cluster.Voters), func(voter string) bool { return l.nodeNamed(voter) != nil })
	nodes = slices.Clone(nodes)
	if i := slices.Index(nodes, natsstore.AbsentNode); i >= 0 && len(unseen) == 1 {
		nodes[i] = unseen[0]
	}
	return nodes
}

func (l *list) isQueueServerDown(node string) bool {
	n := l.nodeNamed(node)
	if !l.isRunning(node) || n.State == "suspect" || l.outages[subject{"node", node}] != "" {
		return true
	}
	return n.QueueServer != nil && n.QueueServer.State != "running"
}

// nodeNamed returns nil for a node that was removed, or that gossip has not seen since this node started.
func (l *list) nodeNamed(name string) *api.NodeStatus {
	if i := slices.IndexFunc(l.s.Nodes, func(n api.NodeStatus) bool { return n.Name == name }); i >= 0 {
		return &l.s.Nodes[i]
	}
	return nil
}

// nodeReplicas adds the alert about the replicas on a node that is down. The alert of a suspect node or
// a failed queue server cannot absorb it: teams may not read those, whose cause can name anything on the node.
func (l *list) nodeReplicas(node string, queues []api.Queue) {
	var users []string
	for _, q := range queues {
		if slices.Contains(q.Missing, node) {
			users = append(users, l.usersOf(q.Name)...)
		}
	}
	// Several applications read the alert, so it names no queue.
	const effect = "queues are missing a replica"
	of := subject{"node", node}
	a := alert{typ: typeQueueReplicaMissing, id: "replicas", title: effect + " on node " + node, applications: users}
	if node == natsstore.AbsentNode {
		a.title = effect + " on " + node
	}
	a.cause, a.action = l.explainMissingReplicas([]string{node})
	a.symptomOf = l.attribute(effect, users, of)
	l.outages[subject{kindReplicas, node}] = cmp.Or(l.outages[of], of.key(a.id))
	l.add(of, a)
}

// queueReplicas adds the alert about a working queue with too few replicas.
func (l *list) queueReplicas(q api.Queue) {
	tooFew := q.Replicas > 0 && q.Replicas < queueserver.FullReplicas
	a := alert{id: "replicas of queue " + q.Name}
	switch {
	case len(q.Missing) > 0:
		a.typ = typeQueueReplicaMissing
		a.title = "queue " + q.Name + " is missing its replica on " + strings.Join(q.Missing, ", ")
		a.cause, a.action = l.explainMissingReplicas(q.Missing)
	case tooFew && len(l.s.Nodes) > 1:
		a.typ = typeQueueUnderReplicated
		a.title = fmt.Sprintf("queue %s has %d of %d replicas", q.Name, q.Replicas, queueserver.FullReplicas)
		a.cause = "it would not survive the loss of a node"
		a.action = "run queue servers on three nodes, none with queue_server.servers: 1; replicas are then added automatically"
	default:
		return
	}
	a.applications = l.usersOf(q.Name)
	a.symptomOf = l.outagesOf(subjects(kindReplicas, q.Missing))
	l.add(l.clusterSubject(), a)
}

func (l *list) explainMissingReplicas(nodes []string) (cause, action string) {
	const caution = "stop no other node until the replica has moved"
	isMember := func(node string) bool { return !l.facts.Removed[node] }
	if slices.ContainsFunc(nodes, isMember) {
		return "the queue server there is offline or lagging",
			"make sure that it is running; if the node is permanently lost, remove or replace it, and " + caution
	}
	return "that node was removed", "make sure that three nodes run queue servers, and " + caution
}

// queueReaders adds the alerts about messages that no reader is going to consume.
func (l *list) queueReaders(q api.Queue) {
	if store, ok := batchstore.StoreOf(q.Name); ok && q.Unread {
		l.add(l.clusterSubject(), alert{
			typ: typeBatchesAbandoned, id: "batches of " + store, applications: l.usersOf(q.Name),
			title: "the batches of " + store + " have no send port", cause: fmt.Sprintf("the port was removed or renamed, with %d undelivered", q.Waiting),
			action: "give application " + appname.Of(store) + " a send port whose batch section has store: " + appname.Local(store),
		})
	} else if q.Unread {
		l.add(l.clusterSubject(), alert{
			typ: typeQueueUnread, id: "readers of queue " + q.Name, applications: l.usersOf(q.Name),
			title: "queue " + q.Name + " has no reader", cause: fmt.Sprintf("its backlog is %d", q.Waiting),
			action: "check its name in the deployment, or start the application that reads it; for details", command: "fairlead queue show " + q.Name,
		})
	}
	for _, r := range q.Abandoned {
		l.addNeedingQuorum(l.clusterSubject(), alert{
			typ: typeQueueReaderAbandoned, id: "reader " + r.Name + " of queue " + q.Name, applications: l.usersOf(q.Name),
			title: fmt.Sprintf("queue %s keeps a backlog of %d for reader %s", q.Name, r.Waiting, r.Name), cause: "no receive location or token uses that reader",
			action: "use the reader again, or delete it with its backlog", command: "fairlead queue delete " + q.Name + " --reader " + r.Name,
		}, "use the reader again, or delete it after quorum is restored")
	}
}

// queueResets adds one alert per loss, however many nodes report it.
func (l *list) queueResets(q *api.QueueServer) {
	of := l.clusterSubject()
	addOnce := func(loss alert) {
		if !slices.ContainsFunc(l.alerts, func(a api.Attention) bool { return a.Key == of.key(loss.id) }) {
			l.add(of, loss)
		}
	}
	for _, r := range q.Resets {
		addOnce(alert{
			typ: typeQueueReset, id: "reset of queue " + r.Queue, since: &r.Detected, eventAt: r.Detected, applications: l.usersOf(r.Queue),
			title: "queue " + r.Queue + " came back empty", cause: "its storage was lost, along with any messages that were still waiting",
			action: "ask the senders to resend those messages",
		})
	}
	if q.RebuiltFrom != "" {
		addOnce(alert{
			typ: typeQueueReset, id: "rebuilt queues", eventAt: q.RebuiltAt, applications: l.usersOfAnyQueue(),
			title:  "queues and batches may lack their newest messages",
			cause:  "they were rebuilt from node " + q.RebuiltFrom + " alone, which may have lagged behind the other nodes",
			action: "that node's log shows where each queue ends; check the messages around that time for gaps and duplicates",
		})
	}
}

// longest returns a clause that names the queue with the largest backlog.
func longest(nodes []api.NodeStatus) string {
	var largest api.Queue
	for _, q := range queuesOf(nodes) {
		if q.Waiting > largest.Waiting {
			largest = q
		}
	}
	if largest.Name == "" {
		return ""
	}
	return ", with the largest backlog in queue " + largest.Name
}
