package apitypes

import "time"

// RoleApplication is the role of tokens for the queue servers' client port. It has no rights at the
// HTTP API.
const RoleApplication = "application"

// QueueDetail describes an embedded queue.
type QueueDetail struct {
	Name string `json:"name"`
	// Problem, in a list, explains why the queue's details are unavailable.
	Problem string `json:"problem,omitempty"`
	// Waiting is the backlog of the slowest reader; without readers, all messages.
	Waiting uint64 `json:"waiting"`
	// InFlight is the highest number of messages that one reader has received and not settled yet.
	// A purge does not take them back.
	InFlight uint64 `json:"in_flight,omitempty"`
	// Oldest is when the oldest waiting message was stored.
	Oldest *time.Time `json:"oldest,omitempty"`
	// Messages and Bytes include the settled messages that are still stored.
	Messages     uint64        `json:"messages"`
	Bytes        uint64        `json:"bytes"`
	LastSequence uint64        `json:"last_sequence"`
	DeadLetters  uint64        `json:"dead_letters"`
	Replicas     int           `json:"replicas"`
	Readers      []QueueReader `json:"readers"`
	// Ports, Locations and Tokens are the send ports, receive locations and tokens that use the queue.
	Ports     []string `json:"ports"`
	Locations []string `json:"locations"`
	Tokens    []string `json:"tokens"`
}

// QueueReader is a durable consumer of a queue. Each reader gets every message.
type QueueReader struct {
	Name string `json:"name"`
	// Waiting includes the messages that the reader has received and not settled yet.
	Waiting uint64 `json:"waiting"`
	// Abandoned is true if no receive location or token uses the reader.
	Abandoned bool `json:"abandoned,omitempty"`
}

// QueueMessage is a message in a queue. Its headers and data are untrusted input.
type QueueMessage struct {
	Sequence uint64              `json:"sequence"`
	Stored   time.Time           `json:"stored"`
	Size     int                 `json:"size"`
	Headers  map[string][]string `json:"headers,omitempty"`
	// Data is shorter than Size if it was truncated.
	Data []byte `json:"data"`
}

// QueuePut is the body of POST /v1/queues/{name}/put.
type QueuePut struct {
	// ID, if set, makes the request idempotent for two minutes.
	ID      string            `json:"id,omitempty"`
	Headers map[string]string `json:"headers,omitempty"`
	// Data is the content. Together with the headers, it is limited to 8 MiB.
	Data []byte `json:"data"`
}

// QueuePutReply confirms that a message is stored.
type QueuePutReply struct {
	Sequence uint64 `json:"sequence"`
	// Duplicate is true if the queue already had a message with this ID.
	Duplicate bool `json:"duplicate"`
}

// QueuePurge is the body of POST /v1/queues/{name}/purge.
type QueuePurge struct {
	// LastSequence is the last message to delete, normally from QueueDetail. Newer messages stay.
	LastSequence uint64 `json:"last_sequence"`
}

// QueueDelete is the body of POST /v1/queues/{name}/delete.
type QueueDelete struct {
	// LastSequence is from QueueDetail. A queue that has newer messages is not deleted.
	LastSequence uint64 `json:"last_sequence"`
	// Reader, if set, is deleted instead of the queue.
	Reader string `json:"reader,omitempty"`
}

// QueueServer describes a node's embedded queue server.
type QueueServer struct {
	// State is running, starting or failed. Reason explains why the server is not running.
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"`
	// Messages and Bytes are stored on the node's disk. MaxBytes is the limit for Bytes.
	Messages uint64 `json:"messages"`
	Bytes    uint64 `json:"bytes"`
	MaxBytes uint64 `json:"max_bytes"`
	// Servers is the number of queue servers that count toward their quorum, running or not.
	Servers int `json:"servers,omitempty"`
	// Queues lists the queues of the whole cluster. Only the leading queue server reports them.
	Queues []Queue `json:"queues,omitempty"`
	// Resets are the queues that this node has seen come back empty in the last 24 hours.
	Resets []QueueReset `json:"resets,omitempty"`
	// RebuiltFrom is the node from whose replicas alone the queues were rebuilt in the last 24 hours.
	RebuiltFrom string `json:"rebuilt_from,omitempty"`
	// RebuiltAt is the time of that rebuild.
	RebuiltAt time.Time `json:"rebuilt_at,omitzero"`
	// Damaged is true while the server is stopped because its files are damaged.
	Damaged bool `json:"damaged,omitempty"`
	// DamagedCopy is the directory of damaged replicas that the node has replaced in the last 24 hours.
	DamagedCopy string `json:"damaged_copy,omitempty"`
	// Losses are those that this node has detected in the last 24 hours.
	Losses []QueueLoss `json:"losses,omitempty"`
	// ClientAddress is the open port for applications. ClientProblem is why it cannot be opened.
	ClientAddress string `json:"client_address,omitempty"`
	ClientProblem string `json:"client_problem,omitempty"`
}

// QueueLoss is a range of messages, some of which may be gone from a queue, or were skipped by one reader.
type QueueLoss struct {
	Queue string `json:"queue"`
	// Reader is empty if the messages are gone.
	Reader string `json:"reader,omitempty"`
	// First and Last are sequence numbers. Each is omitted if it is unknown.
	First    uint64    `json:"first,omitempty"`
	Last     uint64    `json:"last,omitempty"`
	Detected time.Time `json:"detected"`
}

// QueueReset describes a queue that has lost its messages and started over.
type QueueReset struct {
	Queue    string    `json:"queue"`
	Detected time.Time `json:"detected"`
}

// Queue describes a queue of the cluster's queue servers.
type Queue struct {
	Name string `json:"name"`
	// Waiting is the number of messages that at least one reader has not settled.
	Waiting uint64 `json:"waiting"`
	// Replicas is the number of servers that store the queue.
	Replicas int `json:"replicas,omitempty"`
	// Holders are the nodes that store the queue; empty for a single server.
	Holders []string `json:"holders,omitempty"`
	// Missing lists the nodes whose replica is offline or lagging.
	Missing []string `json:"missing,omitempty"`
	// Unavailable is true if the queue's replicas have no leader, so that it cannot be read or written.
	Unavailable bool `json:"unavailable,omitempty"`
	// Unread is true if messages have been waiting for some time and the queue has no reader.
	Unread bool `json:"unread,omitempty"`
	// Abandoned are the readers that have a backlog and are no longer used.
	Abandoned []QueueReader `json:"abandoned,omitempty"`
}
