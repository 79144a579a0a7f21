//go:build !linux

package main

import (
	"os"
	"time"
)

// refreshAttributes is not available on this system, so a stat may return cached attributes.
func refreshAttributes(string) {}

func onDisk(os.FileInfo) bool { return true }

func cacheOf(string) time.Duration { return 0 }
