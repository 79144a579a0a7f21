// Package week tests an ordinary week of operation. It deploys every recipe and introductory example
// side by side on three nodes, with only addresses and credentials changed, and runs them in real time.
// It expands tables first, so that each row gets its own server.
//
// Start with the two tables, flows and mishaps. The oracle compares what partners sent with what the
// destinations received, status_test.go checks what an operator sees, and proof_test.go checks receipts
// and outcomes. All produce findings, which must match testdata/known-failures.yaml.
//
// TestQuiet runs the same flows without any mishap, and fails if the cluster raises a false alarm.
//
// The servers are real, with these exceptions:
//
//   - Local HTTPS services stand in for web APIs, and Azurite for Azure Blob Storage.
//   - Kafka is simulated.
//
// An operator triggers what would take too long: polls that are over a minute apart, the daily batch, and
// the first poll of most mishaps.
// Alerts that take an hour or a time of day, such as those of expect, are not tested.
package week
