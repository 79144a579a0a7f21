// Package manual tests the documentation against the built programs. It runs the tutorial,
// validates the example deployments, and checks links and command lines.
package manual
