package main

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// renameatNoReplace is renameat2(2) with RENAME_NOREPLACE. Not every file system
// has it; then the error is errors.ErrUnsupported.
func renameatNoReplace(fromDir *os.File, from string, toDir *os.File, to string) error {
	var system unix.Statfs_t
	if err := unix.Fstatfs(int(toDir.Fd()), &system); err != nil {
		return &os.PathError{Op: "statfs", Path: toDir.Name(), Err: err}
	}
	switch uint32(system.Type) { // the numbers have 32 bits
	case unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC:
		// The kernel takes the flag, looks, and asks the server to replace what is there
		// (fs/smb/client/smb2inode.c, SMB2_OP_RENAME).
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

// unpolled is a flag for os.OpenFile with which the runtime spares four system calls: it need not
// find out that files of a disk are never waited for.
const unpolled = unix.O_NONBLOCK

// beginWriteBack has the system write what it holds of a part of the file (n bytes; 0:
// all), without waiting for the disk. It promises nothing about what is on the disk:
// fsync does, and then has less to do.
func beginWriteBack(f *os.File, offset, n int64) {
	_ = unix.SyncFileRange(int(f.Fd()), offset, n, unix.SYNC_FILE_RANGE_WRITE)
}

// awaitWriteBack waits until the disk has what was begun of a part of the file.
func awaitWriteBack(f *os.File, offset, n int64) {
	_ = unix.SyncFileRange(int(f.Fd()), offset, n, unix.SYNC_FILE_RANGE_WAIT_BEFORE)
}

// sharesBlocks reports whether a part of one file can become a part of the other without being copied:
// both are in one file system whose files can share blocks. Elsewhere the system copies no faster by
// itself, and some file systems have made mistakes at that.
func sharesBlocks(from, to *os.File) bool {
	var a, b unix.Stat_t
	var system unix.Statfs_t
	if unix.Fstat(int(from.Fd()), &a) != nil || unix.Fstat(int(to.Fd()), &b) != nil || a.Dev != b.Dev || unix.Fstatfs(int(to.Fd()), &system) != nil {
		return false
	}
	return uint32(system.Type) == unix.XFS_SUPER_MAGIC || uint32(system.Type) == unix.BTRFS_SUPER_MAGIC // the numbers have 32 bits
}

// syncsNewName reports whether syncing a new file also makes its name durable, so that its directory
// needs no sync. POSIX does not promise that, but these file systems log the creation with the file,
// leave it to their server, or keep nothing.
func syncsNewName(f *os.File) bool {
	var system unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &system) != nil {
		return false
	}
	switch uint32(system.Type) { // the numbers have 32 bits
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.TMPFS_MAGIC,
		unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC:
		return true
	}
	return false
}
