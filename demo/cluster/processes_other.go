//go:build !linux

package cluster

import "errors"

func processTable() ([]proc, error) {
	return nil, errors.New("listing a node's processes is supported only on Linux")
}

// Alive reports whether a process is running. On this platform it always returns false.
func Alive(int) bool { return false }
