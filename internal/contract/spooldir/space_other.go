//go:build !linux && !darwin && !windows

package spooldir

// Space reports that free space is unknown on this platform.
func Space(string) (free, total uint64, ok bool) { return 0, 0, false }
