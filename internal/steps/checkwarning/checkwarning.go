// Package checkwarning lets a built-in step or adapter return warnings that are meant for the author of
// a deployment: from validation, whose protocol has only errors, and from runs on samples.
package checkwarning

const (
	// Env is set for a process that only validates, by a runtime that understands Prefix. Anywhere
	// else, a warning would make the deployment invalid or keep the step from opening.
	Env = "FAIRLEAD_CHECK_WARNINGS"
	// Prefix starts the text of a problem that is a warning.
	Prefix = "fairlead-warning: "
	// TrialEnv is set for a process whose steps run only on samples. They may then warn about results
	// that are only doubtful, which would be false alerts on a node.
	TrialEnv = "FAIRLEAD_STEP_TRIAL"
)
