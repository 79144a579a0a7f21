package apitypes

import "encoding/json"

// DraftRequest is the body of POST /v1/drafts/edit. A draft is a deployment file that the client
// keeps; the node stores nothing.
type DraftRequest struct {
	// Name is the file's name, whose extension selects the format. Source may be empty.
	Name   string `json:"name"`
	Source string `json:"source"`
	// Changes are applied in order.
	Changes []DraftChange `json:"changes,omitempty"`
	// Show is the path of an entry to return as YAML, such as ["send_ports", "erp"].
	Show []string `json:"show,omitempty"`
}

// MaxDraftChanges is the maximum number of changes in a DraftRequest.
const MaxDraftChanges = 200

// DraftChange sets the value at a path, or removes it if it has only a path.
type DraftChange struct {
	// Path has keys and list indexes. The index after a list's last item appends.
	Path  []string        `json:"path"`
	Value json.RawMessage `json:"value,omitempty"`
	// YAML is a mapping that is inserted with its comments.
	YAML *string `json:"yaml,omitempty"`
	// MoveUp exchanges a list's item with the one before it, and their comments with them.
	MoveUp bool `json:"move_up,omitempty"`
}

// Draft is an edited deployment file. It has not been validated.
type Draft struct {
	// Name differs from the request's if a change converted the file from JSON or TOML to YAML.
	Name   string `json:"name"`
	Source string `json:"source"`
	// Content is the file's content as JSON, without defaults.
	Content json.RawMessage `json:"content"`
	// Entry is the entry that the request asked to show. EntryLine is where it starts in Source, or
	// 0 if Source has it in another form.
	Entry     string `json:"entry"`
	EntryLine int    `json:"entry_line"`
}

// DraftTestRequest is the body of POST /v1/drafts/test. Only the tested endpoint must be valid.
type DraftTestRequest struct {
	Name   string `json:"name"`
	Source string `json:"source"`
	// Exactly one of Location and Port names the endpoint.
	Location string `json:"location,omitempty"`
	Port     string `json:"port,omitempty"`
}

// DraftTest is the result of connecting to an endpoint of a draft.
type DraftTest struct {
	// Node is the node that connected.
	Node string `json:"node"`
	// Problem is empty if the test found no error.
	Problem  string   `json:"problem,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	// Steps lists the completed checks and the skipped ones.
	Steps []string `json:"steps,omitempty"`
}
