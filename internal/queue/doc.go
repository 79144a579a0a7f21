// Package queue groups the storage layout and the gateway of embedded queues and batches.
//
// The rule for its packages: they never import the runtime, because plugins import them. They may
// use the sdk, internal/contract and internal/lib.
package queue
