//go:build !linux

package xmlengine

func allowsJIT() bool { return true }
