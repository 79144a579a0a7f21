package main

import (
	"errors"
	"io/fs"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

const zfsSuperMagic = 0x2fc12fc1

// writerDetector finds out whether a file is open for writing: the kernel refuses a read lease on
// such a file (fcntl(2)). Only the file's owner, or a process with CAP_LEASE, may ask for one.
type writerDetector struct {
	// covered caches the result of covers by leaseScope, so that listings do not open every file.
	covered sync.Map
}

type leaseScope struct {
	device uint64
	owner  uint32
}

// covers reports whether isWriting works for a file.
func (d *writerDetector) covers(path string, info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok || !info.Mode().IsRegular() {
		return false
	}
	scope := leaseScope{uint64(stat.Dev), stat.Uid} //nolint:unconvert // the type differs between architectures
	if covered, known := d.covered.Load(scope); known {
		return covered.(bool)
	}
	err := tryLease(path)
	if _, unopened := errors.AsType[*fs.PathError](err); unopened {
		return false // this says nothing about other files
	}
	covered := err == nil || errors.Is(err, unix.EAGAIN)
	d.covered.Store(scope, covered)
	return covered
}

// isWriting reports whether a file is known to be open for writing.
func (*writerDetector) isWriting(path string) bool { return errors.Is(tryLease(path), unix.EAGAIN) }

// tryLease takes a read lease and releases it immediately, because it would block writers.
func tryLease(path string) error {
	file, err := openReceived(path)
	if err != nil {
		return err
	}
	defer file.Close()
	var system unix.Statfs_t
	if err := unix.Fstatfs(int(file.Fd()), &system); err != nil {
		return err
	}
	switch uint32(system.Type) { // magic numbers are 32 bits
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC,
		unix.TMPFS_MAGIC, unix.OVERLAYFS_SUPER_MAGIC, zfsSuperMagic:
		_, err = unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_RDLCK)
		return err
	}
	return errors.ErrUnsupported // the writer may be on another machine
}
