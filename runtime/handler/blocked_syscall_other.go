//go:build !linux || !(amd64 || arm64)

package handler

// mayChange assumes the worst, because this platform cannot inspect a blocked system call.
func mayChange(int) bool { return true }
