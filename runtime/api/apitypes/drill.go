package apitypes

import "time"

// DrillRequest is the body of POST /v1/hosts/{name}/drill.
type DrillRequest struct {
	// Move also moves the host's group to its successor and back, if the checks pass.
	Move bool `json:"move"`
}

// Drill is the result of a failover drill.
type Drill struct {
	Host   string `json:"host"`
	Passed bool   `json:"passed"`
	// Summary is the result in one line.
	Summary string `json:"summary"`
	// Recorded is false if the drill left no event and neither raised nor cleared an alert, because no
	// node could be checked.
	Recorded bool        `json:"recorded"`
	Nodes    []DrillNode `json:"nodes"`
	Moves    []DrillMove `json:"moves"`
}

// Values of DrillNode.Result.
const (
	DrillPassed  = "passed"
	DrillFailed  = "failed"
	DrillSkipped = "skipped"
)

// DrillNode is the result on one possible successor.
type DrillNode struct {
	Node string `json:"node"`
	// Result is DrillPassed, DrillFailed or DrillSkipped.
	Result string `json:"result"`
	// Reason says why the node was skipped, or why it failed before checking any endpoint.
	Reason    string          `json:"reason,omitempty"`
	Endpoints []DrillEndpoint `json:"endpoints"`
}

// DrillEndpoint is the result of connecting to one endpoint.
type DrillEndpoint struct {
	// Kind is location or port.
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Problem is empty if the check passed.
	Problem  string   `json:"problem,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// DrillMove is one move of a drill.
type DrillMove struct {
	From string `json:"from"`
	To   string `json:"to"`
	// GapMS is the time from the request to move until the hosts ran on the new node.
	GapMS int64 `json:"gap_ms"`
	// Problem is empty if the move completed.
	Problem string `json:"problem,omitempty"`
}

// LastDrill is the recorded result of a host's latest drill.
type LastDrill struct {
	At      time.Time `json:"at"`
	Passed  bool      `json:"passed"`
	Summary string    `json:"summary"`
}
