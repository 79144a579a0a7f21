// Package combinations tests features together. It generates a deployment and a sequence of
// events from a seed, runs them on real processes, and judges the result from outside.
//
// The oracle knows only the inputs, the messages that consumers took, and the answers of the
// API. It requires that every input reaches each of its destinations once and
// in the promised order, or stays at its source with an alert. It allows only the exceptions in
// docs/guarantees.md. A failing scenario shrinks to a small file, and every file in testdata
// is a named test.
//
// At the end, each node's receipts must match the bytes that arrived, and its outcomes the truth; see
// proof_test.go. If a step extracts order numbers, a search for each must find one message, and an erasure must
// remove exactly one customer; see erasures_test.go.
//
// Seeds are divided into named ranges, which ranges_test.go describes.
// Some ranges also check names and encodings, and that no input waits for an unrelated one.
// The sender of a request must get a final answer that matches what the destinations did.
//
// The tests run on Linux and need `make` to have built the binaries. Filling a disk and cutting its power need root.
//
// # Running
//
// `make test-long` runs a few seeds of each range and the scenarios in testdata. `make test-all` adds
// three new seeds of each range, and `make chaos` runs 500. In this directory:
//
//	FAIRLEAD_RANGE=partners FAIRLEAD_SEEDS=300 go test -count=1 -timeout 3h -parallel 12 -run TestSeeds
//	FAIRLEAD_SEED=42 go test -count=1 -v -run TestReplay
//	FAIRLEAD_SEED=42 FAIRLEAD_SHRINK=lost go test -count=1 -v -run TestShrink
//
// The variables are:
//
//	FAIRLEAD_RANGE     the range to start in; default basic. An unknown name lists the ranges
//	FAIRLEAD_FROM      how many seeds to skip from the start of the range
//	FAIRLEAD_SEEDS     how many seeds to run
//	FAIRLEAD_SCENARIO  absolute path of a scenario file to replay or shrink, instead of a seed
//	FAIRLEAD_SHRINK    the kind of violation to keep while shrinking: the first word of the failure
//	FAIRLEAD_TRIES     runs per shrinking step, for failures that depend on timing; default 1
//	FAIRLEAD_PATIENCE  how long a run waits without progress; default 2m. Lower it to shrink faster
//	FAIRLEAD_BIN       a directory with other binaries, laid out like bin/
//
// A failing run keeps its scenario and logs, and prints their directory. A seed fixes the scenario but
// not the timing, and a change to the generator changes what a seed means. To keep a failure as a
// test, shrink it, add an about line and save it as testdata/BEHAVIOR.yaml.
//
// # Extending
//
// TestDeploymentsAreValid validates the deployments of the first FAIRLEAD_SEEDS seeds of every range
// without running them.
//
// The coverage tests fail for a deployment key, or a property of one of usedAdapters, that is neither
// generated nor excluded. To add:
//
//   - A key, edit generate_test.go, or list it in coverage_test.go as excluded, with a reason. If it
//     changes where or how often a message arrives, also edit model_test.go and oracle_test.go.
//   - An event, edit actions_test.go and generate_events_test.go.
//   - A step that renames or encodes, edit form_test.go.
//   - A reason for a message to wait, edit progress_test.go.
//   - An adapter, put its server in world_test.go, its address in render_test.go, and its name in
//     usedAdapters.
package combinations
