// Package bindings converts exported BizTalk Server bindings to a commented deployment file.
//
// Settings that have a Fairlead equivalent are converted. Anything else that might matter
// becomes a [Note] with its file and line. An endpoint that would not behave as it did in BizTalk
// is incomplete: a location is then disabled, and so is every location whose messages an incomplete
// port would get. Passwords are never copied; they become references to secrets that must be set
// before the file can be deployed. The package makes no connections, and reads other files only
// through [Options].Files.
//
// flows.go derives the flows and ranks their blockers, and plan.go sums those up. An orchestration
// takes part in routing as queue endpoints (programs.go) with filters (activations.go).
// validation.go converts an export again until every validation error has become a blocker.
//
// To support another adapter, add a function to the tables in adapters.go. Pipeline components are
// listed in components.go, and filter properties in conditions.go.
package bindings
