//go:build !linux

package datadir

// fileIdentity returns "": copies are only detected on Linux.
func fileIdentity(string) string { return "" }
