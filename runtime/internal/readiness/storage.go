package readiness

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// queues returns the embedded queues that depend on the failed node. The queue server's own alerts
// report the causes.
func (a *assessment) queues(failed string) (risks []api.Risk) {
	if a.nodes[failed].QueueServer == nil {
		return nil
	}
	for _, n := range a.Status.Nodes {
		if n.QueueServer == nil {
			continue
		}
		for _, q := range n.QueueServer.Queues { // only the leading server lists them
			if q.Unavailable {
				c := cause{text: "its replicas have no leader", remedy: "start the nodes that store it", reported: true}
				risks = append(risks, c.risk(api.RiskQueue, q.Name, "queue "+q.Name+" may lose its last replica"))
				continue
			}
			holds := len(q.Holders) == 0 || slices.Contains(q.Holders, failed)
			remaining := q.Replicas - len(q.Missing) - 1
			if q.Replicas == 0 || !holds || slices.Contains(q.Missing, failed) || 2*remaining > q.Replicas {
				continue
			}
			effect := "queue " + q.Name + " stops"
			if q.Replicas == 1 {
				effect += ", and its messages are lost if the disk fails"
			}
			c := cause{text: "it has " + humanize.Plural(q.Replicas, "replica"), remedy: "run queue servers on three nodes", reported: true}
			if len(q.Missing) > 0 {
				c.text = "its replica on " + strings.Join(q.Missing, ", ") + " is unavailable"
				c.remedy = "start the queue server there; if that node was removed, wait until the replica has moved"
			}
			risks = append(risks, c.risk(api.RiskQueue, q.Name, effect))
		}
	}
	if len(risks) > 0 {
		return risks
	}
	return a.queueQuorum(failed)
}

// queueQuorum returns the risk that the queue servers lose their own quorum, although every queue keeps
// enough replicas. They all vote, whereas the ledger of four nodes has three voters.
func (a *assessment) queueQuorum(failed string) []api.Risk {
	var servers, remaining int
	c := cause{text: "the queue servers still count a node that has left", remedy: "this takes a few seconds; if it persists, check the nodes' logs"}
	for _, n := range a.Status.Nodes {
		switch q := n.QueueServer; {
		case !a.healthy(n.Name):
			c = a.unavailable(n.Name)
		case q == nil:
		case q.State != "running":
			c = cause{text: "the queue server of node " + n.Name + " is not running", remedy: "see `fairlead status`", reported: true}
		case n.Name != failed:
			remaining++
		}
		if q := n.QueueServer; q != nil && len(q.Queues) > 0 {
			servers = q.Servers
		}
	}
	if servers <= queueserver.FullReplicas || 2*remaining > servers { // with fewer, the replicas show every risk
		return nil
	}
	return []api.Risk{c.risk(api.RiskQueue, "", "the queue servers lose quorum")}
}

// content returns the locations with undelivered content that only the failed node has. The
// location's own alert reports it.
func (a *assessment) content(failed string) (risks []api.Risk) {
	for _, l := range a.Status.ReceiveLocations {
		if count := l.KeptOn[failed]; count > 0 {
			c := cause{
				text: "the only copy is on this node's disk", reported: true,
				remedy: "deliver or discard these messages (`fairlead message list --location " + l.Name + "`); `keep: cluster` replicates new content",
			}
			effect := fmt.Sprintf("location %s loses access to %s", l.Name, humanize.Plural(count, "undelivered message"))
			risks = append(risks, c.risk(api.RiskContent, l.Name, effect))
		}
	}
	return risks
}
