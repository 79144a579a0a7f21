package apitypes

import "time"

// Event is a cluster event from this node's replica of the ledger, or from its journal. Events from the same ledger
// entry share an Index.
type Event struct {
	Index uint64    `json:"index"`
	At    time.Time `json:"at"`
	// Kind is one of EventKinds.
	Kind  string `json:"kind"`
	Node  string `json:"node,omitempty"`
	Group string `json:"group,omitempty"`
	Host  string `json:"host,omitempty"`
	// Application is set for a change of grants, and for a deployment unless it is the default application's.
	Application string `json:"application,omitempty"`
	// Applications is set for an alert that concerns applications. "*" stands for all.
	Applications *Audience `json:"applications,omitempty"`
	// From and To are the old and new owner in a change of ownership.
	From  string `json:"from,omitempty"`
	To    string `json:"to,omitempty"`
	Epoch uint64 `json:"epoch,omitempty"`
	// Cause is why the owner changed: deploy, move, drain, leave, failback, balance, policy,
	// failure, death (certified), lease (expired) or start.
	Cause string `json:"cause,omitempty"`
	// GapMS is how long the group had no acting owner, in milliseconds: from the previous
	// owner's last lease grant or its release until the new assignment. It is nil if there was
	// no previous owner or the event is not a takeover. In a quorum-restored event, it is how long
	// no lease was granted.
	GapMS *int64 `json:"gap_ms,omitempty"`
	Text  string `json:"text"`
	// By identifies who issued the command and from where, such as "root on node-a" or "token
	// night from 10.0.0.7 on node-a". It is empty for automatic actions and for events recorded
	// by older versions.
	By string `json:"by,omitempty"`
	// Subject is set if the event is about an endpoint, a message, a counter, an adapter process or an alert.
	Subject EventSubject `json:"subject,omitzero"`
}

// EventSubject is the object of an event. Scripts should use it instead of the text, which may be reworded.
type EventSubject struct {
	// Kind is location, port, counter, host, node, application or cluster.
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Message is the ID of a message of that location.
	Message string `json:"message,omitempty"`
	// Alert is the key of the alert that was raised or resolved. Old events may lack it.
	Alert string `json:"alert,omitempty"`
}

// EventQuorumRestored is the kind of the event that follows a loss of quorum.
const EventQuorumRestored = "quorum-restored"

// EventKinds lists the kinds of events. Later versions add kinds, so scripts should ignore
// unknown ones.
var EventKinds = []string{
	"node-registered", "node-expired", "node-left", "node-drained", "node-paused", "node-resumed", "node-removed",
	"group-owned", "group-unowned", "group-moving", "group-failed", "group-reset", "group-resumed",
	"drill-passed", "drill-failed", "dependency-met", "dependency-failed", "adapter-exited",
	"host-started", "host-stopped", "deployed", "location-moved",
	// Operator commands. Text has the endpoint's name.
	"location-started", "location-stopped", "port-started", "port-stopped",
	// Text starts with the counter's name.
	"counter-set", "counter-released", "counter-forgotten",
	// Text starts with the kind and name of the muted object.
	"alerts-muted", "alerts-unmuted",
	// An item suspended by its location's policy, or several items changed by one command.
	"item-suspended", "items-resumed", "items-discarded", "message-replaced", "fates-ended",
	// Notices about one message at one port, and an operator's acknowledgment of a port's notices.
	NoticePossibleDuplicate, NoticeFileReplaced, NoticeDeliveryInferred, NoticeResponseLost, NoticeCleanupPostponed, "port-acknowledged",
	// Operator commands that change stored cluster data.
	"secret-set", "secret-removed", "key-changed", "key-shared", "token-made", "token-removed", "node-admitted",
	"location-released", "cluster-restored", "cluster-set",
	// Operator commands that are recorded only for auditing.
	"location-polled", "backup-made", "secrets-exported", "queue-put", "queue-purged", "queue-deleted", "message-resent", "content-erased", "endpoint-tested", "position-set", "batch-closed",
	// Actions that are only in the journal.
	"signed-in", "signed-out", "sign-in-refused", "exported", "journal-read", "messages-retried", "notification-tested",
	// An alert was raised or resolved.
	"attention-needed", "attention-over", "grants-changed", "content-read",
	"adapter-uploaded", "adapter-pushed", "adapter-stored", "adapter-refused",
	"cluster-founded", "cluster-recovered", "upgraded", EventQuorumRestored,
}
