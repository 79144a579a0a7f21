package main

import (
	"errors"
	"io/fs"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// writerDetector finds out whether a file's writer has finished. It sees an open file through leases
// (fcntl(2)), for which only the file's owner, or a process with CAP_LEASE, may ask.
type writerDetector struct {
	// covered caches the result of covers by leaseScope, so that listings do not open every file.
	covered sync.Map
}

type leaseScope struct {
	device uint64
	owner  uint32
}

// beforeListing and afterListing keep isComplete up to date.
func (*writerDetector) beforeListing(dir string, system systemKind) {
	if system == localSystem {
		renames.watch(dir)
	}
}

func (*writerDetector) afterListing() { renames.update() }

// isComplete reports whether a file is complete as soon as it is closed. Being closed is not enough,
// because a script reopens its file for each line.
func (d *writerDetector) isComplete(path string, info fs.FileInfo) bool {
	if !d.covers(path, info) {
		return false
	}
	// The file system is local, so its times come from this machine's clock.
	return time.Since(files.LocalChangeTime(info)) >= defaultWritePause || renames.has(path)
}

// covers reports whether a file is local, and isWriting works for it.
func (d *writerDetector) covers(path string, info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok || !info.Mode().IsRegular() {
		return false
	}
	scope := leaseScope{deviceNumber(info), stat.Uid}
	if covered, known := d.covered.Load(scope); known {
		return covered.(bool)
	}
	file, err := openReceived(path)
	if err != nil {
		return false // this says nothing about other files
	}
	defer file.Close()
	system, _ := systemOf(file)
	err = takeLease(file, unix.F_RDLCK)
	covered := system == localSystem && (err == nil || errors.Is(err, unix.EAGAIN))
	d.covered.Store(scope, covered)
	return covered
}

// isWriting reports whether a file is known to be open for writing, or on SMB, open at all.
func (*writerDetector) isWriting(path string) bool {
	file, err := openReceived(path)
	if err != nil {
		return false
	}
	defer file.Close() // releases the lease, which would block writers
	// Ask first, because an SMB server revokes its lease at the writer's next write.
	readRefused := errors.Is(takeLease(file, unix.F_RDLCK), unix.EAGAIN)
	switch system, _ := systemOf(file); system {
	case localSystem:
		return readRefused
	case smbSystem:
		// The server grants a write lease only to a file's sole user. If it refuses a read lease
		// too, it grants none. A rename shows nothing, because Linux clients allow it on open files.
		return !readRefused && errors.Is(takeLease(file, unix.F_WRLCK), unix.EAGAIN)
	}
	return false // the writer may be on another machine
}

func takeLease(file *os.File, kind int) error {
	_, err := unix.FcntlInt(file.Fd(), unix.F_SETLEASE, kind)
	return err
}
