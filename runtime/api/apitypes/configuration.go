package apitypes

import "encoding/json"

// Configuration is the current deployment in effect, without secrets.
type Configuration struct {
	// Version is 0 if nothing is deployed.
	Version uint64 `json:"version"`
	// Deployment has the keys of a deployment file, with their defaults. Secret values are replaced
	// by three asterisks.
	Deployment json.RawMessage `json:"deployment" jsonschema:"type=object"`
	// Queues lists the embedded queues that the deployment uses, sorted by name.
	Queues []QueueUse `json:"queues"`
}

// QueueUse names the endpoints that write to and read from an embedded queue.
type QueueUse struct {
	Name      string   `json:"name"`
	Ports     []string `json:"ports"`
	Locations []string `json:"locations"`
}
