package alerts

import (
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// queueDamage adds the alerts about a node's damaged queue storage.
func (l *list) queueDamage(n *api.NodeStatus) {
	q, of := n.QueueServer, subject{"node", n.Name}
	if q.Damaged {
		l.add(of, alert{
			typ: typeQueueDamaged, id: "queue storage", title: "the queue replicas on node " + n.Name + " are damaged and offline", cause: q.Reason,
			action: "keep the other nodes running; the queues are copied again automatically once their replicas are healthy; " +
				"if two nodes are damaged, rebuild the queues on an intact member with `fairlead cluster recover --queues rebuild`",
		})
	} else if q.DamagedCopy != "" {
		l.add(of, alert{
			typ: typeQueueRepaired, id: "replaced queue storage", title: "node " + n.Name + " has replaced its damaged queue replicas",
			cause:  "their files were corrupt or incomplete",
			action: "check the disk, then delete " + q.DamagedCopy + "; otherwise this alert clears after 24 hours",
		})
	}
}

// queueLosses adds one alert for each loss, however many nodes report it.
func (l *list) queueLosses() {
	var all []apitypes.QueueLoss
	for _, n := range l.s.Nodes {
		if n.QueueServer != nil {
			all = append(all, n.QueueServer.Losses...)
		}
	}
	added := map[string]bool{}
	for _, loss := range all {
		a := lossAlert(loss)
		if added[a.id] || slices.ContainsFunc(all, func(other apitypes.QueueLoss) bool { return explains(other, loss) }) {
			continue
		}
		added[a.id] = true
		a.typ, a.since, a.applications = typeQueueLoss, &loss.Detected, l.usersOf(loss.Queue)
		a.eventAt = loss.Detected
		l.add(l.clusterSubject(), a)
	}
}

// explains reports whether a is a more precise report of the skip b.
func explains(a, b apitypes.QueueLoss) bool {
	if a.Queue != b.Queue || b.Reader == "" {
		return false
	}
	if a.Reader == "" { // the skipped messages cannot be fetched
		return a.First <= b.Last && (a.Last == 0 || b.First <= a.Last)
	}
	isWithin := b.First <= a.First && a.Last <= b.Last
	return a.Reader == b.Reader && isWithin && a.Last-a.First < b.Last-b.First
}

func lossAlert(loss apitypes.QueueLoss) alert {
	which := fmt.Sprintf("messages between %d and %d", max(loss.First, 1), loss.Last)
	switch {
	case loss.First == 0 && loss.Last == 0:
		which = "messages"
	case loss.Last == 0:
		which = fmt.Sprintf("messages from %d on", loss.First)
	case loss.First == loss.Last:
		which = fmt.Sprintf("message %d", loss.First)
	}
	if loss.Reader == "" {
		return alert{
			id: "loss of " + which + " in queue " + loss.Queue, title: "queue " + loss.Queue + " may have lost " + which,
			cause:  "a file was damaged, and no intact copy was available",
			action: "check the disk, check the destinations for gaps and duplicates, and have the missing messages sent again",
		}
	}
	return alert{
		id:      "skip of " + which + " by reader " + loss.Reader + " of queue " + loss.Queue,
		title:   "reader " + loss.Reader + " of queue " + loss.Queue + " may have skipped " + which,
		cause:   "it was served by a replica that could not read every message",
		action:  "find the messages that did not arrive, save each with `fairlead queue peek QUEUE SEQUENCE`, and send it again; for details",
		command: fmt.Sprintf("fairlead queue peek %s --from %d", loss.Queue, loss.First),
	}
}
