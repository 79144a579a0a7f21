package apitypes

// MaxReplacement is the maximum size of corrected content, in bytes.
const MaxReplacement = 32 << 20

const (
	// StepReplaced is the kind of the step that names a message's replacement.
	StepReplaced = "replaced"
	// ReplacedByPrefix precedes the replacement's ID in that step's text.
	ReplacedByPrefix = "by message "
	// ReplacesProperty has the ID of the message that a replacement corrects.
	ReplacesProperty = "fairlead.replaces"
)

// ReplaceRequest has the corrected content of a suspended message.
type ReplaceRequest struct {
	// Content is the content as the location should have received it, before any steps. The limit is 32 MiB.
	Content []byte `json:"content" jsonschema:"required"`
	// Part selects the part to replace, as for a download. The other parts are copied.
	Part int `json:"part,omitempty"`
	// DryRun runs the location's steps, the routes and the ports' steps, and changes nothing.
	DryRun bool `json:"dry_run,omitempty"`
}

// ReplaceReply describes a replacement.
type ReplaceReply struct {
	// ID is the new message's ID. It is omitted for a dry run.
	ID string `json:"id,omitempty"`
	// Original is the ID of the suspended message.
	Original string `json:"original"`
	// OriginalSHA256 and SHA256 are the checksums of the old and the new content, in hexadecimal.
	OriginalSHA256 string `json:"original_sha256"`
	SHA256         string `json:"sha256"`
	// Ports receive the new message. SkippedPorts already have the original, and do not.
	Ports        []string `json:"ports,omitempty"`
	SkippedPorts []string `json:"skipped_ports,omitempty"`
	// SkippedParts counts the finished parts of a split item, which are not sent again.
	SkippedParts int64 `json:"skipped_parts,omitempty"`
	// FailingParts counts the parts that still fail a step or match no route.
	FailingParts int64 `json:"failing_parts,omitempty"`
	// Warnings name the ports whose steps fail on the new content, drop it, or could not check it.
	Warnings []string `json:"warnings,omitempty"`
	// Summary describes the result without the warnings, for display.
	Summary string `json:"summary"`
}
