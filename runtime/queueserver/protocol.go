package queueserver

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
)

// Settings are sent to the program's standard input as one line of JSON, at startup and whenever
// routes, members or credentials change. The program exits at EOF.
type Settings struct {
	// Name is the name of this server, Cluster the name of the cluster.
	Name    string
	Cluster string
	// Dir is the directory of the queues. No other server may use it.
	Dir      string
	MaxBytes int64
	// User and Password are the credentials of adapters.
	User, Password string
	// Routes are the addresses of all servers, including Listen. It is empty for a standalone
	// server.
	Listen string
	Routes []string
	// RoutePassword and the certificates (PEM, optional) authenticate the other servers.
	RoutePassword string
	CA, Cert, Key []byte
	// Revoked maps removed nodes to their removal time. Certificates issued before then are
	// rejected.
	Revoked map[string]time.Time
	// Members are the names of all servers in the cluster, running or not. It is empty if unknown.
	Members []string
	// Witnesses are the names of the servers that lead only while no other server can.
	Witnesses []string
	// FastElections shortens the election timeouts. It is read at startup.
	FastElections bool
	// Replicas is the number of servers with a copy of each queue.
	Replicas int
	// ClientListen is the address for applications, which is open only while there are Tokens.
	ClientListen string
	Tokens       []Token
	// Import is the state after a restore or a recovery.
	Import Import
}

// Token is a valid credential of an application.
type Token struct {
	Name   string
	SHA256 []byte
	// Queues are the grants: QUEUE, QUEUE:put or QUEUE:get.
	Queues []string
}

// ContentStream stores content that cannot be read from its source again; see package kept. Its
// name is not a valid queue name. ContentItems matches the subjects of its items.
const (
	ContentStream = "kept~content"
	ContentItems  = "kept.item.>"
)

// Report is the server's state. The program writes it to its standard output every second, as a
// line of JSON.
type Report struct {
	// Address is the server's address for adapters.
	Address string `json:"address"`
	// Ready is true if the server can store and deliver messages. Otherwise Problem gives the
	// reason.
	Ready   bool   `json:"ready"`
	Problem string `json:"problem,omitempty"`
	// CatchingUp is true until the server has copied what it missed while it was down or cut off.
	CatchingUp bool `json:"catching_up,omitempty"`
	// Leads is true if this server is the leader, which assigns queues to servers.
	Leads bool `json:"leads,omitempty"`
	// Messages and Bytes are the sizes of the store on this server's disk, MaxBytes its limit.
	Messages uint64 `json:"messages"`
	Bytes    uint64 `json:"bytes"`
	MaxBytes uint64 `json:"max_bytes"`
	// Queues is reported only by the leader.
	Queues []Queue `json:"queues,omitempty"`
	// Servers is the cluster size, including servers that are down, or 0 if unknown.
	Servers int `json:"servers,omitempty"`
	// Positions are reported by every server, by queue.
	Positions map[string]Position `json:"positions,omitempty"`
	// Deleted maps the queues that operators have deleted to their creation times.
	Deleted map[string]time.Time `json:"deleted,omitempty"`
	// Import is reported while Settings.Import is pending.
	Import ImportReport `json:"import,omitzero"`
	// ClientAddress is the open port for applications. ClientProblem is why it cannot be opened.
	ClientAddress string `json:"client_address,omitempty"`
	ClientProblem string `json:"client_problem,omitempty"`
	// Damage lists the damaged files. The node stops a server that reports any.
	Damage []natsstore.Damage `json:"damage,omitempty"`
	// Losses are reported once by the program. In a Status, they are those of the last ResetReportedFor.
	Losses []Loss `json:"losses,omitempty"`
}

// Loss is a range of messages, some of which may be gone from a queue, or were skipped by one reader.
type Loss struct {
	Queue string `json:"queue"`
	// Reader is empty if the messages are gone.
	Reader string `json:"reader,omitempty"`
	// First and Last are sequence numbers, or 0 if unknown.
	First    uint64    `json:"first,omitempty"`
	Last     uint64    `json:"last,omitempty"`
	Detected time.Time `json:"detected"`
}

// Position is the range of sequence numbers in a queue, with the times at which those messages were
// stored. The times are zero while the queue is empty.
type Position struct {
	First     uint64    `json:"first"`
	Last      uint64    `json:"last"`
	FirstTime time.Time `json:"first_time,omitzero"`
	LastTime  time.Time `json:"last_time,omitzero"`
	// Created is when the queue was created.
	Created time.Time `json:"created,omitzero"`
}

// Queue is the state of a queue.
type Queue struct {
	Name string `json:"name"`
	// Waiting is the number of messages that some reader has not settled.
	Waiting uint64 `json:"waiting"`
	// Replicas is the number of servers that store the queue.
	Replicas int `json:"replicas,omitempty"`
	// Holders are the servers that store the queue. It is empty for a standalone server.
	Holders []string `json:"holders,omitempty"`
	// Missing are the servers whose copy of the queue is unavailable or behind.
	Missing []string `json:"missing,omitempty"`
	// Unavailable is true if the queue has had no leader for longer than an election takes.
	Unavailable bool `json:"unavailable,omitempty"`
	// Readers are the durable consumers. If there are none, UnreadSince is the time of the oldest message.
	Readers     []Reader  `json:"readers,omitempty"`
	UnreadSince time.Time `json:"unread_since,omitzero"`
}

// Reader is a durable consumer, and the number of messages that it has not settled.
type Reader struct {
	Name    string `json:"name"`
	Waiting uint64 `json:"waiting"`
}
