// Package combinations tests features together. It generates a deployment and a sequence of
// events from a seed, runs them on real processes, and judges the result from outside.
//
// The oracle knows only the inputs, the messages that consumers took, and the answers of the
// API. It requires that every input reaches each of its destinations once and
// in the promised order, or stays at its source with an alert. It allows only the exceptions in
// docs/guarantees.md. A failing scenario shrinks to a small file, and every file in testdata
// is a named test.
//
// Seeds are divided into named ranges, which ranges_test.go describes.
// Some ranges also check names and encodings, and that no input waits for an unrelated one.
// The sender of a request must get a final answer that matches what the destinations did.
//
// The tests run on Linux and need `make` to have built the binaries. CONTRIBUTING.md describes
// how to run, replay and extend them.
package combinations
