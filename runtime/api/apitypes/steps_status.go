package apitypes

import "time"

// StepsStatus describes the problems with the processing steps of a location or port.
type StepsStatus struct {
	// Node is a node on which the problems were found.
	Node string `json:"node"`
	// Error says why messages wait: the steps cannot be opened, or one of them cannot work now.
	Error string `json:"error,omitempty"`
	// Since is when the error began; nil without an error.
	Since *time.Time `json:"since,omitempty"`
	// Warnings are conditions that the steps report, such as a key that expires soon. Each starts
	// with the step's number and name.
	Warnings []string `json:"warnings,omitempty"`
	// WarningDetails has the same warnings as fields.
	WarningDetails []StepWarning `json:"warning_details,omitempty"`
}

// StepWarning is a condition that a step reports.
type StepWarning struct {
	// Step is the step's number and name, such as "step 2 (pgp)".
	Step string `json:"step"`
	Text string `json:"text"`
}
