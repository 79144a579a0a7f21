// Package operations tests operator procedures on whole nodes. It runs the documented commands
// with the built programs and inspects the resulting files and sources.
package operations
