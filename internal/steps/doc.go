// Package steps groups the engine that runs processing steps, and what the node shares with the
// built-in steps.
//
// The rule for its packages: they never import the runtime, because plugins import them. They may
// use the sdk, internal/contract and internal/lib.
package steps
