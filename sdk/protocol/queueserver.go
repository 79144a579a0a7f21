package protocol

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
)

const (
	// EmbeddedQueue stands for the queue server of the node on which an adapter runs, in a
	// property that holds addresses.
	EmbeddedQueue = "embedded:"
	// QueueServerEnv names the file with the QueueAccess, in an adapter's environment. It is
	// missing where the node has no queue server.
	QueueServerEnv = "FAIRLEAD_QUEUE_SERVER"
)

// QueueAccess is how to reach the node's queue server. It changes when the server starts anew, so
// adapters read the file for every connection.
type QueueAccess struct {
	Address  string `json:"address"`
	User     string `json:"user"`
	Password string `json:"password"`
	// Replicas is on how many servers a queue has to be.
	Replicas int `json:"replicas"`
}

// ReadQueueAccess reads the file that QueueServerEnv names.
func ReadQueueAccess() (QueueAccess, error) {
	path := os.Getenv(QueueServerEnv)
	if path == "" {
		return QueueAccess{}, errors.New("this node has no queue server: run `fairlead cluster set queue_server.enabled=true`")
	}
	data, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return QueueAccess{}, errors.New("this node's queue server does not run now; `fairlead status` says why, and `fairlead cluster settings` whether queue_server is enabled")
	}
	if err != nil {
		return QueueAccess{}, fmt.Errorf("access to the queue server: %w", err)
	}
	var a QueueAccess
	if err := json.Unmarshal(data, &a); err != nil || a.Address == "" {
		return QueueAccess{}, fmt.Errorf("access to the queue server: %s is damaged", path)
	}
	return a, nil
}

// QueueKindKey is a key of a stream's metadata in the queue server, and QueueKind its value for a
// queue: what every reader has settled is removed from those, after a while.
const (
	QueueKindKey = "fairlead"
	QueueKind    = "queue"
)
