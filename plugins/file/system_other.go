//go:build !windows

package main

import (
	"os"
	"syscall"
	"time"
)

// openReceived opens a file for reading. O_NONBLOCK is set in case it has been replaced by a FIFO.
func openReceived(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// withoutWriters calls change. This system cannot exclude writers.
func withoutWriters(_ string, change func() error) error { return change() }

func replace(dir *os.Root, from, to string) error { return dir.Rename(from, to) }

func (w *writer) setTime(modified time.Time) error { return w.dir.Chtimes(w.name, modified, modified) }

// checkVolume does nothing: this system has mount points instead of volumes.
func checkVolume(string) error { return nil }

// isDeleted is false, because only Windows lists a deleted file.
func isDeleted(_, _ string) bool { return false }
