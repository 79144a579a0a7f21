package apitypes

// Limits for the inputs and responses of a TestCase together.
const (
	MaxTestCaseBytes = 4 << 20
	MaxTestCaseFiles = 100
)

// TestCase is a test of `fairlead test` without its expected files. It holds at most 100 files and 4 MiB.
type TestCase struct {
	// Exactly one of Location and Port is where the inputs enter. Names have no application prefix.
	Location string `json:"location,omitempty"`
	Port     string `json:"port,omitempty"`
	// ID is the first input's message ID, which also sets the time at which it is received.
	ID          string            `json:"id,omitempty"`
	ContentType string            `json:"content_type,omitempty"`
	Properties  map[string]string `json:"properties,omitempty"`
	Inputs      []TestFile        `json:"inputs"`
	// Responses are used in order. The extension of a name sets the content type, and .error fails the call.
	Responses []TestFile `json:"responses,omitempty"`
	// ResponseProperties are by port.
	ResponseProperties map[string]map[string]string `json:"response_properties,omitempty"`
	// Warnings say how the case differs from the message that it was made from.
	Warnings []string `json:"warnings,omitempty"`
}

// TestFile is an input, or a response of Port.
type TestFile struct {
	Port    string `json:"port,omitempty"`
	Name    string `json:"name"`
	Content []byte `json:"content,omitempty"`
}

// WorkbenchDraft is an application with edits that are not deployed.
type WorkbenchDraft struct {
	Application string `json:"application"`
	// Name and Source replace the deployed file, if Source is set.
	Name   string `json:"name,omitempty"`
	Source string `json:"source,omitempty"`
	// Base, if set, makes the request fail if the application has changed since that version.
	Base    *uint64       `json:"base,omitempty"`
	Changes []DraftChange `json:"changes,omitempty"`
	// Revision is like Base, for the files of `fairlead dev`.
	Revision string `json:"revision,omitempty"`
	// Files replace the deployed files with the same paths.
	Files StepFiles `json:"files,omitempty"`
}

// WorkbenchOpenRequest is the body of POST /v1/workbench/open.
type WorkbenchOpenRequest struct {
	Draft WorkbenchDraft `json:"draft"`
	// Path selects steps to return, such as ["send_ports", "erp", "steps"].
	Path []string `json:"path,omitempty"`
	// Test selects one of the tests to return.
	Test string `json:"test,omitempty"`
}

// Workbench has what a user can choose and edit in the workbench.
type Workbench struct {
	// Version is the deployed one.
	Version   uint64   `json:"version"`
	Locations []string `json:"locations,omitempty"`
	Ports     []string `json:"ports,omitempty"`
	// Revision identifies the content of the files of `fairlead dev`.
	Revision string `json:"revision,omitempty"`
	// Tests are known only to `fairlead dev`.
	Tests []string  `json:"tests,omitempty"`
	Test  *TestCase `json:"test,omitempty"`
	// Steps has the YAML of each selected step, and Files the files that they list.
	Steps []string  `json:"steps,omitempty"`
	Files StepFiles `json:"files,omitempty"`
	// Path is where the file has those steps. For an endpoint that is repeated for the rows of a table, it
	// has the name of the original entry.
	Path []string `json:"path,omitempty"`
	// Note tells the user how a table affects those steps.
	Note string `json:"note,omitempty"`
}

// WorkbenchRunRequest is the body of POST /v1/workbench/run.
type WorkbenchRunRequest struct {
	Draft WorkbenchDraft `json:"draft"`
	Case  TestCase       `json:"case"`
	// SaveAs names a new test that expects the results of this run.
	SaveAs string `json:"save_as,omitempty"`
	// RunPrograms allows command steps and scripts in maps.
	RunPrograms bool `json:"run_programs,omitempty"`
}

// WorkbenchRun is the way of a TestCase through an application.
type WorkbenchRun struct {
	// Stages are in the order in which the first message reached them.
	Stages []*WorkbenchStage `json:"stages,omitempty"`
	// Problem says why the run ended early. NeedsResponse is the port that lacked a response, if any.
	Problem       string   `json:"problem,omitempty"`
	NeedsResponse string   `json:"needs_response,omitempty"`
	Warnings      []string `json:"warnings,omitempty"`
	// NeedsPrograms means that the run stopped before a program.
	NeedsPrograms bool `json:"needs_programs,omitempty"`
	// SavedTo is the directory of a test that `fairlead dev` has saved. Other nodes return it in Archive, a ZIP file.
	SavedTo string `json:"saved_to,omitempty"`
	Archive []byte `json:"archive,omitempty"`
	// Replaces lists the edited files in Archive. Edits is a diff of the other edits.
	Replaces []string `json:"replaces,omitempty"`
	Edits    string   `json:"edits,omitempty"`
}

// WorkbenchStage is the work of a location, of a port, or of a port's response steps.
type WorkbenchStage struct {
	// Path is that of the steps in the deployment, with its tables expanded.
	Path []string `json:"path"`
	// Called is set for a port whose responses are used.
	Called bool `json:"called,omitempty"`
	// Steps has the outputs of each step. Results has what is then routed or sent.
	Steps   []WorkbenchOutputs `json:"steps,omitempty"`
	Results WorkbenchOutputs   `json:"results"`
}

// WorkbenchOutputs has the first 20 messages in each state, and counts all.
type WorkbenchOutputs struct {
	Counts   map[string]int     `json:"counts,omitempty"`
	Messages []WorkbenchMessage `json:"messages,omitempty"`
	// Totals is set for a step that has finished a message.
	Totals *WorkbenchTotals `json:"totals,omitempty"`
}

// WorkbenchTotals counts what went into a step and came out of it.
type WorkbenchTotals struct {
	// Unit is records, or messages if the step does not count records.
	Unit string `json:"unit"`
	// In includes Skipped.
	In      int64 `json:"in"`
	Out     int64 `json:"out"`
	Skipped int64 `json:"skipped"`
}

// WorkbenchMessage is a message at one point of a run.
type WorkbenchMessage struct {
	// State is ok, dropped or failed. A step that drops or fails a message shows its input.
	State      string            `json:"state"`
	Reason     string            `json:"reason,omitempty"`
	Name       string            `json:"name"`
	Properties map[string]string `json:"properties,omitempty"`
	// Content is at most the first MiB of Size bytes.
	Content []byte   `json:"content,omitempty"`
	Size    int64    `json:"size"`
	Routes  []string `json:"routes,omitempty"`
	To      []string `json:"to,omitempty"`
}

// WorkbenchSaveRequest is the body of POST /v1/workbench/save.
type WorkbenchSaveRequest struct {
	Draft WorkbenchDraft `json:"draft"`
	// OriginalSteps and OriginalFiles have what the edits replace, as it was opened. A new file has no entry.
	OriginalSteps []WorkbenchSteps `json:"original_steps,omitempty"`
	OriginalFiles StepFiles        `json:"original_files,omitempty"`
}

// WorkbenchSteps has the YAML of each step at a path.
type WorkbenchSteps struct {
	Path  []string `json:"path"`
	Steps []string `json:"steps,omitempty"`
}

// WorkbenchSaved lists the files that were written.
type WorkbenchSaved struct {
	Files []string `json:"files,omitempty"`
}
