package apitypes

// NodeReply is the result of a node command.
type NodeReply struct {
	Node string `json:"node"`
	// State is the node's resulting state, as in NodeStatus, or "removed".
	State string `json:"state"`
	// Moved lists the groups that the node handed over.
	Moved []string `json:"moved"`
	// OnlyHistoryOf lists, after a drain, the other nodes whose oldest message history only this node has.
	OnlyHistoryOf []string `json:"only_history_of,omitempty"`
	// Warnings describe, after a drain or removal, other data that only this node has.
	Warnings []string `json:"warnings,omitempty"`
	// Readiness says, after a drain, what stops or is lost if the node is stopped now.
	Readiness *Readiness `json:"readiness,omitempty"`
}

// Commands for a node. They persist across restarts.
const (
	// NodeDrain makes the node hand over all its groups and accept no new ones.
	NodeDrain = "drain"
	// NodePause makes the node keep its groups but accept no new ones.
	NodePause = "pause"
	// NodeResume ends drain, pause and quarantine.
	NodeResume = "resume"
	// NodeRemove removes a stopped node from the cluster.
	NodeRemove = "remove"
)

// NodeCommands lists the commands that the API accepts for a node.
var NodeCommands = []string{NodeDrain, NodePause, NodeResume, NodeRemove}

// Commands for a host.
const (
	// HostStart undoes HostStop.
	HostStart = "start"
	// HostStop stops the host's handlers on all nodes until HostStart.
	HostStop = "stop"
	// HostReset clears the failure count of the host's group and retries a failed group
	// immediately.
	HostReset = "reset"
	// HostResume unpins a host that was moved to a specific node.
	HostResume = "resume"
)

// HostCommands lists the commands that the API accepts for a host.
var HostCommands = []string{HostStart, HostStop, HostReset, HostResume}
