package main

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

const zfsSuperMagic = 0x2fc12fc1

// systemOf returns the kind of an open file's file system. A share asks its server.
func systemOf(file *os.File) (systemKind, error) {
	var system unix.Statfs_t
	if err := unix.Fstatfs(int(file.Fd()), &system); err != nil {
		return otherSystem, &fs.PathError{Op: "statfs", Path: file.Name(), Err: err}
	}
	switch uint32(system.Type) { // magic numbers are 32 bits
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC,
		unix.TMPFS_MAGIC, unix.OVERLAYFS_SUPER_MAGIC, zfsSuperMagic:
		return localSystem, nil
	case unix.NFS_SUPER_MAGIC:
		return nfsSystem, nil
	case unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC:
		return smbSystem, nil
	}
	return otherSystem, nil
}

// deviceNumber returns the number of a file's file system, or 0.
func deviceNumber(info fs.FileInfo) uint64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(stat.Dev) //nolint:unconvert // the type differs between architectures
	}
	return 0
}
