// Package checkwarning lets a built-in step or adapter return a warning from validation, whose
// protocol has only errors.
package checkwarning

const (
	// Env is set for a process that only validates, by a runtime that understands Prefix. Anywhere
	// else, a warning would make the deployment invalid or keep the step from opening.
	Env = "FAIRLEAD_CHECK_WARNINGS"
	// Prefix starts the text of a problem that is a warning.
	Prefix = "fairlead-warning: "
)
