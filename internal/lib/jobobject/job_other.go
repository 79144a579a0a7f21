//go:build !windows

package jobobject

// ContainSelf does nothing: this system has no job objects.
func ContainSelf() error { return nil }
