//go:build !linux

package main

import "os"

// unhide is available only on Linux.
func unhide(*os.Root, string) {}
