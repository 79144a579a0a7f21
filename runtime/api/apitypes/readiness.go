package apitypes

// Kinds of [Risk].
const (
	// RiskQuorum: the remaining voters are not a majority.
	RiskQuorum = "quorum"
	// RiskHost: a host has no successor, or may move to a node that cannot run it.
	RiskHost = "host"
	// RiskQueue: an embedded queue stops or loses its messages.
	RiskQueue = "queue"
	// RiskContent: the only copy of undelivered messages is on the node's disk.
	RiskContent = "content"
)

// RiskKinds lists the kinds of [Risk].
var RiskKinds = []string{RiskQuorum, RiskHost, RiskQueue, RiskContent}

// Readiness describes what stops or is lost if a node fails now.
type Readiness struct {
	// Risks is empty if the cluster survives the loss of the node.
	Risks []Risk `json:"risks"`
}

// Risk is one consequence of a node's failure.
type Risk struct {
	// Kind is one of RiskKinds. Name is the host, queue or receive location; empty for the quorum.
	Kind string `json:"kind"`
	Name string `json:"name,omitempty"`
	// Effect is the consequence, such as "host intake stops".
	Effect string `json:"effect"`
	// Cause explains it, such as "node-b has no adapter ftp". Risks with the same cause share an alert.
	Cause  string `json:"cause"`
	Remedy string `json:"remedy"`
	// StoppedNode is set if the cause is that this node is shut down or not running.
	StoppedNode string `json:"stopped_node,omitempty"`
	// Alert is false if another alert already reports the cause, and in a cluster of one.
	Alert bool `json:"alert"`
	// Planned is true if the cause is a node that was shut down recently. No notification is
	// sent yet.
	Planned bool `json:"planned,omitempty"`
}

// Clone describes two running nodes that have the same name.
type Clone struct {
	Name string `json:"name"`
	// Addresses are their gossip addresses, sorted.
	Addresses [2]string `json:"addresses"`
}
