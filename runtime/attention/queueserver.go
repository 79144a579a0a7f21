package attention

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// queueServer adds what is wrong with a node's queue server.
func (l *list) queueServer(n *api.NodeStatus) {
	q := n.QueueServer
	if q == nil {
		return
	}
	of := line{kind: "node", name: n.Name, about: "queue server"}
	l.queueResets(q.Resets)
	if q.State != "running" {
		l.add(of, "the queue server of node %s is %s%s", n.Name, q.State, because(q.Reason))
		return
	}
	if q.Bytes > q.MaxBytes/5*4 {
		of.about = "queue server's disk"
		effect := ""
		if q.Bytes >= q.MaxBytes {
			effect = ", and writers are waiting"
		}
		l.add(of, "the queue server of node %s has used %d of %d MiB%s%s: see that its queues are read, or raise queue_server.max_bytes",
			n.Name, q.Bytes>>20, q.MaxBytes>>20, longest(l.s.Nodes), effect)
	}
	if q.ClientProblem != "" {
		of.about = "queue port for applications"
		l.add(of, "applications cannot connect to the queues on node %s: %s", n.Name, q.ClientProblem)
	}
	for _, one := range q.Queues {
		l.queueReaders(one)
		if len(one.Missing) > 0 {
			l.add(line{kind: "node", name: n.Name, about: "queue " + one.Name},
				"queue %s lacks its copy on %s: see that the queue server runs there; if the node is gone for good, replace it: a new one takes its part", one.Name, strings.Join(one.Missing, ", "))
		} else if one.Replicas > 0 && one.Replicas < queueserver.FullReplicas && len(l.s.Nodes) > 1 {
			l.add(line{kind: "node", name: n.Name, about: "replicas of queue " + one.Name},
				"queue %s has %d of %d replicas and does not survive the loss of a node: run queue servers on three nodes, none with queue_server.servers: 1; replicas are then added automatically",
				one.Name, one.Replicas, queueserver.FullReplicas)
		}
	}
}

// queueReaders adds the alerts about messages that no one is going to read.
func (l *list) queueReaders(q api.Queue) {
	of := line{kind: "cluster", name: l.s.Cluster.Name, about: "readers of queue " + q.Name}
	if q.Unread {
		l.add(of, "queue %s has no reader, and its backlog is %d: check its name in the deployment, or start the application that reads it; see `fairlead queue show %[1]s`", q.Name, q.Waiting)
	}
	for _, r := range q.Abandoned {
		of.about = "reader " + r.Name + " of queue " + q.Name
		l.add(of, "queue %s keeps a backlog of %d for reader %s, which no receive location or token uses: use that reader again, or run `fairlead queue delete %[1]s --reader %[3]s`", q.Name, r.Waiting, r.Name)
	}
}

// queueResets adds one alert per queue, however many nodes have seen it come back empty.
func (l *list) queueResets(resets []api.QueueReset) {
	for _, r := range resets {
		of := line{kind: "cluster", name: l.s.Cluster.Name, about: "reset of queue " + r.Queue, since: &r.Detected}
		if !slices.ContainsFunc(l.lines, func(a api.Attention) bool { return a.Key == of.key() }) {
			l.add(of, "queue %s came back empty: its storage was lost, with any messages that were still waiting; have their senders send them again. This alert clears after 24 hours", r.Queue)
		}
	}
}

// longest names the queue in which most messages wait.
func longest(nodes []api.NodeStatus) string {
	var most api.Queue
	for _, n := range nodes {
		if n.QueueServer == nil {
			continue
		}
		for _, q := range n.QueueServer.Queues {
			if q.Waiting > most.Waiting {
				most = q
			}
		}
	}
	if most.Name == "" {
		return ""
	}
	return ", most of them in queue " + most.Name
}
