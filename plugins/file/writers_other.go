//go:build !linux

package main

import "io/fs"

// writerDetector has nothing to do on this system. On Windows, openReceived fails while a program
// writes the file. Other systems do not show writers.
type writerDetector struct{}

func (*writerDetector) beforeListing(string, systemKind) {}

func (*writerDetector) afterListing() {}

func (*writerDetector) isComplete(string, fs.FileInfo) bool { return false }

func (*writerDetector) isWriting(string) bool { return false }
