package main

import "syscall"

// deviceOf returns the device that a directory is on.
func deviceOf(directory string) (device uint64, known bool) {
	var info syscall.Stat_t
	err := syscall.Stat(directory, &info)
	return uint64(info.Dev), err == nil //nolint:unconvert // the type differs between architectures
}
