package telemetry

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// Snapshot is the state of the node and its cluster at one moment, from which the metrics are
// derived. Counters start at zero when the node starts.
type Snapshot struct {
	At time.Time
	// Node is the name of this node.
	Node string
	// Leader is true if this node is the ledger's leader.
	Leader bool
	// Quorum is true if a majority of the voters is connected, as far as this node knows.
	Quorum bool
	// LeaseSeconds is the remaining time of this node's lease; 0 without a lease.
	LeaseSeconds float64
	// CertificateEnds is the expiry of this node's certificate in Unix time; 0 without TLS.
	CertificateEnds float64
	// DiskFreeBytes and DiskTotalBytes describe the data directory's file system; a total of 0 means
	// unknown.
	DiskFreeBytes, DiskTotalBytes uint64
	// JournalSince is the time of the journal's oldest entry, or zero if there is none.
	JournalSince                    time.Time
	JournalBytes, JournalLimitBytes int64
	// Groups are the groups of the running deployment.
	Groups []GroupSample
	// Nodes are the states of all nodes by name, as in the API's NodeStatus.
	Nodes map[string]string
	// FailoverRisks counts, by node and kind, what stops or is lost if the node fails. Only the leader
	// has it.
	FailoverRisks map[string]map[string]int
	// Dependencies are the results of this node's checks.
	Dependencies []DependencySample
	// Locations are the receive locations of this node.
	Locations []api.LocationStatus
	// Ports are the send ports of this node.
	Ports []api.PortStatus
	// Adapters are the metrics that this node's adapters publish.
	Adapters []AdapterSample
	// Notices has a sample for every deployed port. The counter must exist on every node before a
	// failover, or Prometheus would not see its first increase.
	Notices []NoticeSample
	// Concerns are the same on every node.
	Concerns []ConcernSample
	// Missing counts, by location, the expected items that are overdue.
	Missing map[string]int
	// Muted has the names of the muted objects by kind: node, group, location or port.
	Muted map[string][]string
	// QueueServer is the state of this node's queue server; nil without one.
	QueueServer *QueueServerSample
	// LeaseRenewals and LeaseRenewalFailures count attempts to renew the lease.
	LeaseRenewals, LeaseRenewalFailures uint64
	// LeaseLost counts how often the lease expired unexpectedly.
	LeaseLost uint64
	// LastTakeoverSeconds is, by group, how long the group was without an owner before
	// this node last took it over.
	LastTakeoverSeconds map[string]float64
}

// GroupSample is the state of a group in this node's replica.
type GroupSample struct {
	Name string
	// Owner is the group's owner, or empty if it is unowned.
	Owner string
	// Owners is the number of nodes that own the group. Anything other than 0 or 1 is a bug.
	Owners int
	// Acting is true if the group's hosts are running on this node under a valid lease.
	Acting bool
	Epoch  uint64
	// SinceOwnedSeconds is the time without an owner; 0 while the group has one.
	SinceOwnedSeconds float64
	// Changes counts the changes of owner, by their cause in the ledger.
	Changes map[string]uint64
	// Failed is true if the group has exceeded its failover limit and is waiting to be retried.
	Failed bool
	// Planned is true if the group is unowned because of an operator's command.
	Planned bool
}

// NoticeSample counts a port's possible duplicates and replaced files.
type NoticeSample struct {
	Port string
	// Resent counts this node's sends of messages that the port may already have had.
	Resent uint64
	// PossibleDuplicates, ReplacedFiles and InferredDeliveries count the messages in the port's current alerts.
	PossibleDuplicates, ReplacedFiles, InferredDeliveries int
}

// ConcernSample counts the open alerts for one object. It excludes planned alerts and those that
// last no longer than a failover.
type ConcernSample struct {
	// Kind is cluster, node, host, location or port.
	Kind, Name string
	Count      int
}

// QueueServerSample is the state of this node's queue server.
type QueueServerSample struct {
	Running                   bool
	Messages, Bytes, MaxBytes uint64
	// Waiting is the backlog by queue. Only the node with the leading server has it.
	Waiting map[string]uint64
}

// DependencySample is the state of a host's dependency on this node.
type DependencySample struct {
	Host, Name string
	Met        bool
}

// AdapterSample is a counter or gauge that an adapter publishes for one of its endpoints.
type AdapterSample struct {
	Host, Adapter, Endpoint string
	Receive                 bool
	Name                    string
	Counter                 bool
	Value                   float64
}
