package main

import "golang.org/x/sys/unix"

// onShare reports whether a directory is on a network or FUSE file system.
func onShare(directory string) bool {
	var system unix.Statfs_t
	if err := unix.Statfs(directory, &system); err != nil {
		return true // probably an unreachable share
	}
	switch uint32(system.Type) { // magic numbers are 32 bits
	case unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.SMB_SUPER_MAGIC, unix.FUSE_SUPER_MAGIC, unix.V9FS_MAGIC, unix.CEPH_SUPER_MAGIC:
		return true
	}
	return false
}
