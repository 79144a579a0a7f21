package apitypes

import "time"

// HostStatus describes a host. Owner is empty if the host is not clustered.
type HostStatus struct {
	Name      string `json:"name"`
	Group     string `json:"group"`
	Clustered bool   `json:"clustered"`
	Owner     string `json:"owner"`
	// Epoch increases each time the group gets a new owner.
	Epoch uint64 `json:"epoch"`
	// State is running, starting, draining, stopped, failed or unowned.
	State    string          `json:"state"`
	Reason   string          `json:"reason"`
	Handlers []HandlerStatus `json:"handlers,omitempty"`
	// Pinned is the node that an operator moved the group to. The group stays there until the
	// host is resumed. If empty, the group is placed automatically.
	Pinned string `json:"pinned"`
	// Failures is the number of failovers that count toward the failover policy's limit. Those after a
	// node's failure do not.
	Failures int `json:"failures"`
	// Failovers is the number of unplanned moves to another node in the last 24 hours, among the
	// ledger's latest 1000 events.
	Failovers int `json:"failovers,omitempty"`
	// MoveTargets are the other nodes that the group can be moved to now.
	MoveTargets []string `json:"move_targets,omitempty"`
	// FailedUntil is when a failed host is retried; nil if it has not failed.
	FailedUntil *time.Time `json:"failed_until,omitempty"`
	// Standby is the node that would take over if the owner failed, followed by "(warm)" if its handlers are already
	// started. It is empty if no node could take over or the host is not clustered.
	Standby string `json:"standby"`
	// Since is when the host got its current owner or became unowned.
	Since *time.Time `json:"since,omitempty"`
	// LastOwner is the group's previous owner, if any.
	LastOwner string `json:"last_owner"`
	// Addresses lists the floating addresses of the host's group.
	Addresses []AddressStatus `json:"addresses,omitempty"`
	// Dependencies has the state of each dependency on each running member that may run the host.
	Dependencies []DependencyStatus `json:"dependencies,omitempty"`
	// LastDrill is nil if the host has never been drilled.
	LastDrill *LastDrill `json:"last_drill,omitempty"`
	// Planned is true if an operator's command keeps the host from running, such as draining its
	// only node.
	Planned bool `json:"planned,omitempty"`
}

// AddressStatus describes a floating IP address.
type AddressStatus struct {
	Address string `json:"address"`
	// Interface is the owner's network interface, if it is known.
	Interface string `json:"interface,omitempty"`
	// State is up, waiting, failed, or down if no node runs the group.
	State string `json:"state"`
	// Reason explains the states waiting and failed.
	Reason string `json:"reason,omitempty"`
}

// HandlerStatus describes an adapter process of a running host.
type HandlerStatus struct {
	Adapter  string `json:"adapter"`
	Node     string `json:"node"`
	PID      int    `json:"pid"`
	State    string `json:"state"`
	Restarts int    `json:"restarts"`
	// Error is why the handler is not running now, or keeps exiting. LastEnd is kept after it restarts.
	Error   string      `json:"last_error"`
	LastEnd *HandlerEnd `json:"last_end,omitempty"`
}

// HandlerEnd describes the most recent unexpected exit of an adapter process.
type HandlerEnd struct {
	At     time.Time `json:"at"`
	Reason string    `json:"reason"`
}

// MoveRequest is the body of POST /v1/hosts/{name}/move. If To is empty, the cluster chooses a node.
type MoveRequest struct {
	To string `json:"to"`
}

// MoveReply reports the new owner of the host's group.
type MoveReply struct {
	Group string `json:"group"`
	From  string `json:"from"`
	To    string `json:"to"`
	Epoch uint64 `json:"epoch"`
}
