package main

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// renameatNoReplace calls renameat2(2) with RENAME_NOREPLACE. It returns errors.ErrUnsupported
// if the file system does not support the flag.
func renameatNoReplace(fromDir *os.File, from string, toDir *os.File, to string) error {
	var system unix.Statfs_t
	if err := unix.Fstatfs(int(toDir.Fd()), &system); err != nil {
		return &os.PathError{Op: "statfs", Path: toDir.Name(), Err: err}
	}
	switch uint32(system.Type) { // magic numbers are 32 bits
	case unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC:
		// The kernel accepts the flag, but only checks first and then asks the server to
		// overwrite (fs/smb/client/smb2inode.c, SMB2_OP_RENAME).
		return errors.ErrUnsupported
	}
	err := unix.Renameat2(int(fromDir.Fd()), from, int(toDir.Fd()), to, unix.RENAME_NOREPLACE)
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOSYS) {
		return errors.ErrUnsupported
	}
	if err != nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
	return nil
}

// unpolled is an os.OpenFile flag that saves the four system calls with which the Go runtime
// would discover that a regular file cannot be polled.
const unpolled = unix.O_NONBLOCK

// beginWriteBack starts writing n bytes at offset to disk (0 means the whole file) without
// waiting. It guarantees no durability; it only leaves less work for fsync.
func beginWriteBack(f *os.File, offset, n int64) {
	_ = unix.SyncFileRange(int(f.Fd()), offset, n, unix.SYNC_FILE_RANGE_WRITE)
}

// awaitWriteBack waits for write-back already started on a range of the file.
func awaitWriteBack(f *os.File, offset, n int64) {
	_ = unix.SyncFileRange(int(f.Fd()), offset, n, unix.SYNC_FILE_RANGE_WAIT_BEFORE)
}

// sharesBlocks reports whether both files are on one file system that supports reflinks.
// Elsewhere an in-kernel copy is no faster, and some file systems have had bugs in it.
func sharesBlocks(from, to *os.File) bool {
	var a, b unix.Stat_t
	var system unix.Statfs_t
	if unix.Fstat(int(from.Fd()), &a) != nil || unix.Fstat(int(to.Fd()), &b) != nil || a.Dev != b.Dev || unix.Fstatfs(int(to.Fd()), &system) != nil {
		return false
	}
	return uint32(system.Type) == unix.XFS_SUPER_MAGIC || uint32(system.Type) == unix.BTRFS_SUPER_MAGIC // magic numbers are 32 bits
}

// syncsNewName reports whether syncing a new file also makes its name durable, so that its
// directory needs no sync. POSIX does not guarantee this, but these file systems journal the
// creation with the file, delegate it to their server, or are not persistent.
func syncsNewName(f *os.File) bool {
	var system unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &system) != nil {
		return false
	}
	switch uint32(system.Type) { // magic numbers are 32 bits
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.TMPFS_MAGIC,
		unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC:
		return true
	}
	return false
}
