package api

import (
	"context"
	"encoding/json"
	"time"
)

// Status is the answer of GET /v1/status. Scripts rely on its fields.
type Status struct {
	Cluster          ClusterStatus    `json:"cluster"`
	Nodes            []NodeStatus     `json:"nodes"`
	Hosts            []HostStatus     `json:"hosts"`
	ReceiveLocations []LocationStatus `json:"receive_locations"`
	SendPorts        []PortStatus     `json:"send_ports"`
	// FormerSources need somebody's decision.
	FormerSources []FormerSource `json:"former_sources"`
	// Attention is what needs somebody's attention, the widest trouble first. Nil: nothing, or
	// the node is of a version that leaves it to the reader.
	Attention []Attention `json:"attention,omitempty"`
}

// Attention is a trouble that needs a person.
type Attention struct {
	// Key stays the same as long as the trouble lasts.
	Key string `json:"key"`
	// Kind is cluster, node, host, location or port, and Name its name.
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Text names the trouble and its remedy in one line.
	Text string `json:"text"`
	// Order is the command that ends the trouble or shows more; empty if the remedy is no
	// command.
	Order string     `json:"order"`
	Since *time.Time `json:"since,omitempty"`
	// Planned: an order has caused the trouble, and nobody is notified.
	Planned bool `json:"planned"`
}

// ClusterStatus says whether the cluster can decide anything.
type ClusterStatus struct {
	Name       string `json:"name"`
	Leader     string `json:"leader"`
	Quorum     bool   `json:"quorum"`
	Deployment uint64 `json:"deployment"`
	// ID is the cluster's identity, given once when it was founded; empty before.
	ID string `json:"id"`
	// QuorumText says in words what is missing; empty while Quorum is true.
	QuorumText string `json:"quorum_text"`
	// Refused: there is no quorum here because the other nodes refuse this node's certificate, or
	// this node theirs.
	Refused bool `json:"refused,omitempty"`
	// Findings are errors of the running deployment, which an earlier version accepted. A new
	// deployment with the same errors would be refused.
	Findings []string `json:"findings,omitempty"`
	// Voters are the names of the nodes whose majority decides.
	Voters []string `json:"voters"`
	// Clones are the node names that are in use twice.
	Clones []Clone `json:"clones,omitempty"`
}

// NodeStatus describes a node as the answering node sees it.
type NodeStatus struct {
	Name string `json:"name"`
	Role string `json:"role"`
	// State is alive, suspect, dead, left, draining, paused or quarantined.
	State       string          `json:"state"`
	Incarnation string          `json:"incarnation"`
	Version     string          `json:"version"`
	LeaseMS     int64           `json:"lease_ms"`
	Adapters    []AdapterStatus `json:"adapters"`
	// Reason says why State is not alive.
	Reason string `json:"reason"`
	// NotifyError is why the node could not notify people; see the section notify.
	NotifyError string `json:"notify_error,omitempty"`
	// CertificateExpires is when the node's certificate ends; nil without TLS.
	CertificateExpires *time.Time `json:"certificate_expires,omitempty"`
	// CertificateLate: the certificate ends soon and is not renewed.
	CertificateLate bool `json:"certificate_late,omitempty"`
	// Voter says that the node counts for a majority.
	Voter bool `json:"voter"`
	// Owns are the groups that the node owns.
	Owns []string `json:"owns"`
	// Stuck are adapter processes that exist although they were killed.
	Stuck []StuckProcess `json:"stuck,omitempty"`
	// QueueServer is the state of the node's queue server; nil without one, or while the node
	// does not answer.
	QueueServer *QueueServer `json:"queue_server,omitempty"`
	// DataDir is nil while the node does not answer, or if its version does not report it.
	DataDir *DataDir `json:"data_dir,omitempty"`
	// DeployFileError is why the file in the node's deploy setting is not applied, with the remedy.
	DeployFileError string `json:"deploy_file_error,omitempty"`
	// Readiness is nil for a node that is not running, without a quorum, and in an older version's
	// answer.
	Readiness *Readiness `json:"readiness,omitempty"`
}

// StuckProcess is an adapter process that exists although it was killed: it is blocked in the
// kernel, mostly by a network share that does not answer. When it ends, its host goes on.
type StuckProcess struct {
	Host    string `json:"host"`
	Adapter string `json:"adapter"`
	PID     int    `json:"pid"`
	// State is the kernel's, such as "uninterruptible sleep in nfs_wait_bit_killable".
	State string     `json:"state"`
	Since *time.Time `json:"since,omitempty"`
	// Shares are the file systems that its endpoints use, such as
	// "/mnt/orders (nfs4, nas:/orders)".
	Shares []string `json:"shares,omitempty"`
	// MayChange: a call to the file system may still change something when it answers. Until
	// then no other node takes the host.
	MayChange bool `json:"may_change"`
}

// QueueServer is the server on a node that keeps queues for adapters.
type QueueServer struct {
	// State is running, starting or failed; Reason says why it is not running.
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"`
	// Messages and Bytes are on the node's disk; no more than MaxBytes may be.
	Messages uint64 `json:"messages"`
	Bytes    uint64 `json:"bytes"`
	MaxBytes uint64 `json:"max_bytes"`
	// Queues are those of the whole cluster, on the node whose server leads.
	Queues []Queue `json:"queues,omitempty"`
	// Resets are the queues that this node has seen come back empty in the last 24 hours.
	Resets []QueueReset `json:"resets,omitempty"`
	// ClientAddress is the open port for applications. ClientProblem is why it cannot be opened.
	ClientAddress string `json:"client_address,omitempty"`
	ClientProblem string `json:"client_problem,omitempty"`
}

// QueueReset describes a queue that has lost its messages and started over.
type QueueReset struct {
	Queue    string    `json:"queue"`
	Detected time.Time `json:"detected"`
}

// Queue describes a queue of the cluster's queue servers.
type Queue struct {
	Name string `json:"name"`
	// Waiting messages have not been settled by every reader.
	Waiting uint64 `json:"waiting"`
	// Replicas is the number of servers that store the queue; 0: an older server does not report it.
	Replicas int `json:"replicas,omitempty"`
	// Holders are the nodes that store the queue; empty for a single or an older server.
	Holders []string `json:"holders,omitempty"`
	// Missing are the nodes that have a part of the queue and are away, or behind.
	Missing []string `json:"missing,omitempty"`
	// Unread: messages have been waiting for some time, and the queue has no reader.
	Unread bool `json:"unread,omitempty"`
	// Abandoned are the readers that have a backlog and are no longer used.
	Abandoned []QueueReader `json:"abandoned,omitempty"`
}

// AdapterStatus describes an adapter on a node.
type AdapterStatus struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

// HostStatus describes a host. Owner is empty if the host is not clustered.
type HostStatus struct {
	Name      string `json:"name"`
	Group     string `json:"group"`
	Clustered bool   `json:"clustered"`
	Owner     string `json:"owner"`
	Epoch     uint64 `json:"epoch"`
	// State is running, starting, draining, stopped, failed or unowned.
	State    string          `json:"state"`
	Reason   string          `json:"reason"`
	Handlers []HandlerStatus `json:"handlers,omitempty"`
	// Pinned is the node to which a person has moved the group. The group stays there until
	// the host is resumed. Empty: the group moves by itself.
	Pinned string `json:"pinned"`
	// Failures is how often the group failed over within its policy's time.
	Failures int `json:"failures"`
	// FailedUntil is when a failed host is tried again; nil unless it failed.
	FailedUntil *time.Time `json:"failed_until,omitempty"`
	// Standby is the node that would take over, with "(warm)" after it where the
	// handlers are started there already. Empty: no node could, or not clustered.
	Standby string `json:"standby"`
	// Since is when the present owner, or the lack of one, began.
	Since *time.Time `json:"since,omitempty"`
	// LastOwner is who owned the group before; empty if nobody did.
	LastOwner string `json:"last_owner"`
	// LastDrill is nil if the host has never been drilled.
	LastDrill *LastDrill `json:"last_drill,omitempty"`
	// Planned: an order keeps the host from running, such as the draining of its only node.
	Planned bool `json:"planned,omitempty"`
}

// HandlerStatus describes an adapter process of a running host.
type HandlerStatus struct {
	Adapter  string `json:"adapter"`
	Node     string `json:"node"`
	PID      int    `json:"pid"`
	State    string `json:"state"`
	Restarts int    `json:"restarts"`
	// Error is why the handler does not run now; LastEnd remains when it runs again.
	Error   string      `json:"last_error"`
	LastEnd *HandlerEnd `json:"last_end,omitempty"`
}

// HandlerEnd is the latest end of an adapter process that nobody had ordered.
type HandlerEnd struct {
	At     time.Time `json:"at"`
	Reason string    `json:"reason"`
}

// FormerSource is a source that no deployed location reads any more, although some of its items
// are not delivered to every port yet.
type FormerSource struct {
	// Location is the last receive location of the source, Source its server and account.
	Location string `json:"location"`
	Source   string `json:"source"`
	// Undelivered items wait until the source is deployed again, or they are discarded.
	Undelivered int `json:"undelivered"`
}

// LocationStatus describes a receive location.
type LocationStatus struct {
	Name    string `json:"name"`
	Host    string `json:"host"`
	Adapter string `json:"adapter"`
	Node    string `json:"node"`
	// State is idle, polling, backing-off, stopped, outside-window or
	// waiting-for-spool.
	State     string `json:"state"`
	Received  uint64 `json:"received"`
	InFlight  int    `json:"in_flight"`
	InDoubt   int    `json:"in_doubt"`
	Suspended int    `json:"suspended"`
	LastItem  string `json:"last_item"`
	LastError string `json:"last_error"`
	// Settling messages are delivered or discarded, and their source has not confirmed the
	// removal yet.
	Settling int `json:"settling"`
	// Held are the items that wait behind a suspended one, in a location with order.
	Held int `json:"held"`
	// NextPoll is when the source is looked at next; nil if that is not known or not
	// planned.
	NextPoll *time.Time `json:"next_poll,omitempty"`
	// Window says when the location's window opens or closes, such as "closes at 22:00
	// (Europe/Paris)"; empty without a window.
	Window string `json:"window"`
	// Stopped: an order has stopped the location, not the deployment.
	Stopped bool `json:"stopped"`
	// Disabled: the deployment has enabled: false, which no order changes.
	Disabled bool `json:"disabled,omitempty"`
	// Source is the identity by which the items are known, such as
	// ftp://orders@ftp.example:21.
	Source string `json:"source"`
	// KeptOn are the nodes that alone have the content of undelivered messages, because
	// the source gives it once, each with how many.
	KeptOn map[string]int `json:"kept_on,omitempty"`
	// Undelivered are the items that the source has and that are neither delivered nor
	// suspended, without those that the location's settings do not want. The oldest is there
	// since UndeliveredSince, as far as its present owner knows.
	Undelivered      int        `json:"undelivered"`
	UndeliveredSince *time.Time `json:"undelivered_since,omitempty"`
	// Left groups the undelivered items by reason, with those that the settings exclude; the
	// oldest first.
	Left []Left `json:"left,omitempty"`
	// Expected are the rules under expect in the deployment, with their results.
	Expected []Expected `json:"expected,omitempty"`
	// ListingSince is the start of a listing that the source has not answered for too long.
	ListingSince *time.Time `json:"listing_since,omitempty"`
}

// Left are entries of a source that are not delivered, for one reason.
type Left struct {
	Reason string    `json:"reason"`
	Count  int       `json:"count"`
	Names  []string  `json:"names"` // of some of them
	Since  time.Time `json:"since"`
	// Unwanted: the location's settings exclude the entries.
	Unwanted bool `json:"unwanted"`
	// Late: the entries have waited for longer than attention_after.
	Late bool `json:"late"`
}

// Expected is the result of one rule under expect.
type Expected struct {
	Rule string `json:"rule"`
	// Came of AtLeast items, in the period that was due at Due.
	Came    int        `json:"came"`
	AtLeast int        `json:"at_least"`
	Due     *time.Time `json:"due,omitempty"`
	// Missing: fewer have come than are expected.
	Missing bool `json:"missing"`
}

// PortStatus describes a send port, with the sums over all nodes.
type PortStatus struct {
	Name      string `json:"name"`
	Host      string `json:"host"`
	Adapter   string `json:"adapter"`
	State     string `json:"state"`
	Sent      uint64 `json:"sent"`
	Retrying  int    `json:"retrying"`
	LastError string `json:"last_error"`
	// Down says that the destination as a whole does not answer: nothing is sent
	// there, and no message uses up its attempts, until one trial succeeds.
	Down bool `json:"down"`
	// DownSince is the start of the outage, RetryAt the time of the next trial; nil while the
	// destination answers. Of several nodes the earliest counts.
	DownSince *time.Time `json:"down_since,omitempty"`
	RetryAt   *time.Time `json:"retry_at,omitempty"`
	// Window says when the port's window opens or closes; empty without a window.
	Window string `json:"window"`
	// Rate is the limit of messages, as in the deployment, such as "50/s"; empty without a
	// limit.
	Rate string `json:"rate"`
	// Stopped: an order has stopped the port.
	Stopped bool `json:"stopped"`
	// Resent counts the sends of messages that the port may already have had. Like Sent, it
	// restarts when the sending host does.
	Resent uint64 `json:"resent,omitempty"`
	// PossibleDuplicates and ReplacedFiles summarize the notices that raise an alert; nil if there
	// are none. A port with an explicit if_exists: replace has no ReplacedFiles.
	PossibleDuplicates *RecentNotices `json:"possible_duplicates,omitempty"`
	ReplacedFiles      *RecentNotices `json:"replaced_files,omitempty"`
}

// Message describes a message, or one of the past if the history was asked for.
type Message struct {
	// ID is the same for every attempt, on all nodes. Empty: the item is held, and not read
	// yet.
	ID       string `json:"id"`
	Location string `json:"location"`
	// Record is the message's record in the ledger. Former: no deployed location reads the
	// source any more. Both are for the node alone.
	Record string `json:"-"`
	Former bool   `json:"-"`
	// Key is the adapter's name for this version of the item.
	Key string `json:"key"`
	// Name is for people, such as the file's name.
	Name string `json:"name"`
	// State is one of MessageStates.
	State string `json:"state"`
	// Node delivers the message, or was the last to; empty if no node has begun.
	Node string `json:"node"`
	// Size of the content in bytes; 0: not known.
	Size int64 `json:"size"`
	// Delivered are the send ports that have confirmed the message, Pending the others.
	Pending   []string `json:"pending"`
	Delivered []string `json:"delivered"`
	// Reason says why the message is suspended or held.
	Reason string `json:"reason"`
	// Since is the start of the present state or, if not known, of the first attempt.
	Since time.Time `json:"since"`
	// Received is the time at which the item was read, Settled the time at which the source has
	// confirmed its removal; nil: not known, or not yet.
	Received *time.Time `json:"received,omitempty"`
	Settled  *time.Time `json:"settled,omitempty"`
	// Attempts are the latest failed attempts, the newest last.
	Attempts []Attempt `json:"attempts"`
	// Notices report possible duplicates, replaced files and inferred deliveries.
	Notices []Notice `json:"notices,omitempty"`
	// Where says in words where the content lies, such as "at its source: file
	// /out/a.edi, unchanged".
	Where string `json:"where,omitempty"`
	// Context has the message's properties, History its steps, the oldest first. Both come with
	// a single message only, as far as the location's track keeps them.
	Context map[string]string `json:"context,omitempty"`
	History []Step            `json:"history,omitempty"`
}

// Event is one thing that happened in the cluster, as this node's replica of the
// ledger shows it. Events of one ledger entry have the same Index.
type Event struct {
	Index uint64    `json:"index"`
	At    time.Time `json:"at"`
	// Kind is one of EventKinds.
	Kind  string `json:"kind"`
	Node  string `json:"node,omitempty"`
	Group string `json:"group,omitempty"`
	Host  string `json:"host,omitempty"`
	// From and To are the nodes of a change of owner.
	From  string `json:"from,omitempty"`
	To    string `json:"to,omitempty"`
	Epoch uint64 `json:"epoch,omitempty"`
	// Cause is why the owner changed: deploy, move, drain, leave, failback, balance,
	// policy, failure, death (certified), lease (run out) or start.
	Cause string `json:"cause,omitempty"`
	// GapMS is how long nobody can have acted for the group, in milliseconds: from
	// the earlier owner's last grant, or its release, to the assignment. Nil: there
	// was no earlier owner, or the event is not about taking over.
	GapMS *int64 `json:"gap_ms,omitempty"`
	Text  string `json:"text"`
	// By says who ordered it, and from where, such as "root on node-a" or "token night from
	// 10.0.0.7 on node-a". Empty: the cluster did it by itself, or an earlier version did.
	By string `json:"by,omitempty"`
}

// EventKinds are the kinds of events. Scripts pass over kinds that they do not know:
// later versions add some.
var EventKinds = []string{
	"node-registered", "node-expired", "node-left", "node-drained", "node-paused", "node-resumed", "node-removed",
	"group-owned", "group-unowned", "group-moving", "group-failed", "group-reset", "group-resumed",
	"drill-passed", "drill-failed",
	"host-started", "host-stopped", "deployed", "location-moved",
	// By order, with the name in Text.
	"location-started", "location-stopped", "port-started", "port-stopped",
	// An item suspended by its location's policy, or several items by one order.
	"item-suspended", "items-resumed", "items-discarded", "fates-ended",
	// Notices about one message at one port, and an operator's acknowledgment of a port's notices.
	NoticePossibleDuplicate, NoticeFileReplaced, NoticeDeliveryInferred, "port-acknowledged",
	// By order, about what the cluster keeps.
	"secret-set", "secret-removed", "key-changed", "key-shared", "token-made", "token-removed", "node-admitted",
	"location-released", "cluster-restored", "cluster-set",
	// By order, which changed nothing.
	"location-polled", "backup-made", "secrets-exported", "queue-put", "queue-purged", "queue-deleted",
	// What needs somebody's attention, and its end.
	"attention-needed", "attention-over",
	"cluster-founded", "cluster-recovered", "upgraded",
}

// Adapter describes an adapter in this node's directories.
type Adapter struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	Summary string `json:"summary"`
	Path    string `json:"path"`
	SHA256  string `json:"sha256"`
	// Error says why the file cannot be used; the rest is then empty.
	Error   string       `json:"error,omitempty"`
	Receive *AdapterSide `json:"receive,omitempty"`
	Send    *AdapterSide `json:"send,omitempty"`
}

// Version is the answer of GET /v1/version.
type Version struct {
	Version string `json:"version"`
	// Commit is the source revision, empty if the build does not know it.
	Commit string `json:"commit,omitempty"`
	Go     string `json:"go"`
	// Platform is such as linux/amd64.
	Platform string `json:"platform"`
}

// AdapterSide describes the endpoints of receive locations, or those of send ports.
type AdapterSide struct {
	// Schema is the JSON Schema of the endpoint's properties, as the adapter wrote
	// it: the order of the properties is for people.
	Schema    json.RawMessage `json:"schema"`
	Exclusive bool            `json:"exclusive,omitempty"`
	Probes    bool            `json:"probes,omitempty"`
}

// DeployRequest is the body of POST /v1/deployments.
type DeployRequest struct {
	Name   string `json:"name"`
	Source string `json:"source"`
	DryRun bool   `json:"dry_run"`
}

// DeployReply says what was accepted.
type DeployReply struct {
	Version  uint64   `json:"version"`
	Warnings []string `json:"warnings"`
	// Changed is false if the running deployment is already this one.
	Changed bool `json:"changed"`
	// Effects say what the change means for items that are known, a sentence each.
	Effects []string `json:"effects"`
	// Differences say what is other than in the deployment before, a line each.
	Differences []string `json:"differences"`
	// Pending says what does not work by the deployment yet, on which node and why, a sentence
	// each. Empty: every node works by it.
	Pending []string `json:"pending"`
}

// MoveRequest is the body of POST /v1/hosts/NAME/move. Without To the cluster
// chooses.
type MoveRequest struct {
	To string `json:"to"`
}

// MoveReply says who owns the host's group now.
type MoveReply struct {
	Group string `json:"group"`
	From  string `json:"from"`
	To    string `json:"to"`
	Epoch uint64 `json:"epoch"`
}

// Backend is the node behind the API. Its errors are *Problem where the caller is
// to learn more than "internal error".
type Backend interface {
	Operator
	Exchange
	Status(ctx context.Context) (*Status, error)
	Host(ctx context.Context, name string) (*HostStatus, error)
	// MoveHost returns when the new owner is committed and has taken over, or ctx
	// ends.
	MoveHost(ctx context.Context, name, to string) (*MoveReply, error)
	Adapters(ctx context.Context) ([]Adapter, error)
	Adapter(ctx context.Context, name string) (*Adapter, error)
	Deploy(ctx context.Context, r DeployRequest) (*DeployReply, error)
	// Events returns those after index, oldest first.
	Events(ctx context.Context, after uint64) ([]Event, error)
	// FollowEvents calls each for every later event until ctx ends or it fails.
	FollowEvents(ctx context.Context, after uint64, each func(Event) error) error
	// Ready reports whether this node could act: it has a leader and a lease.
	Ready(ctx context.Context) error
}

// List returns a copy that JSON shows as [] and not as null.
func List(s []string) []string { return append([]string{}, s...) }

// Time returns a time for a field that is left out if the time is not known.
func Time(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC()
	return &t
}
