//go:build !linux

package main

import (
	"os"
)

// refreshAttributes is not available on this system, so a stat may return cached attributes.
func refreshAttributes(string) {}

func onDisk(os.FileInfo) bool { return true }

func dropListing(*os.File) {}

func refreshName(string) {}
