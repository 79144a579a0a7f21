//go:build !linux

package main

import (
	"errors"
	"os"
)

// renameatNoReplace has no counterpart here.
func renameatNoReplace(*os.File, string, *os.File, string) error { return errors.ErrUnsupported }

const unpolled = 0

// beginWriteBack has no counterpart here; fsync does all.
func beginWriteBack(_ *os.File, _, _ int64) {}

func awaitWriteBack(_ *os.File, _, _ int64) {}

func sharesBlocks(_, _ *os.File) bool { return false }

func syncsNewName(*os.File) bool { return false }
