//go:build !linux

package main

import "os"

const unpolled = 0

// beginWriteBack is not available on this system, so fsync does all the work.
func beginWriteBack(_ *os.File, _, _ int64) {}

func awaitWriteBack(_ *os.File, _, _ int64) {}

func sharesBlocks(_, _ *os.File) bool { return false }

func syncsNewName(*os.File) bool { return false }
