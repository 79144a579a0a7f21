package protocol

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
)

const (
	// EmbeddedQueue is the address that refers to the queue server on the adapter's own node.
	EmbeddedQueue = "embedded:"
	// QueueServerEnv is the environment variable that holds the path of the QueueAccess file. It
	// is unset if the node has no queue server.
	QueueServerEnv = "FAIRLEAD_QUEUE_SERVER"
)

// QueueAccess holds the connection settings for the node's queue server. They change when the
// server restarts, so adapters must reread the file for every connection.
type QueueAccess struct {
	Address  string `json:"address"`
	User     string `json:"user"`
	Password string `json:"password"`
	// Replicas is the required number of replicas for each queue.
	Replicas int `json:"replicas"`
}

// ReadQueueAccess reads the file named by QueueServerEnv.
func ReadQueueAccess() (QueueAccess, error) {
	path := os.Getenv(QueueServerEnv)
	if path == "" {
		return QueueAccess{}, errors.New("this node has no queue server: run `fairlead cluster set queue_server.enabled=true`")
	}
	data, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return QueueAccess{}, errors.New("this node's queue server is not running; run `fairlead status` to see why; if it shows no queue server, run `fairlead cluster set queue_server.enabled=true`")
	}
	if err != nil {
		return QueueAccess{}, fmt.Errorf("read queue server credentials: %w", err)
	}
	var a QueueAccess
	if err := json.Unmarshal(data, &a); err != nil || a.Address == "" {
		return QueueAccess{}, fmt.Errorf("read queue server credentials: %s is corrupt", path)
	}
	return a, nil
}

// QueueKindKey is a stream metadata key in the queue server, and QueueKind is its value for a
// queue. Messages in a queue are eventually deleted once every reader has settled them.
const (
	QueueKindKey = "fairlead"
	QueueKind    = "queue"
)
