//go:build !linux && !darwin && !windows

package datadir

func onDifferentDisks(_, _ string) bool { return false }
