package datadir

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

const bootIDFile = "/proc/sys/kernel/random/boot_id"

// localFileSystems lists the file systems whose locks are managed only by this kernel, by
// statfs(2) magic number. It is an allowlist: a missing entry merely delays a takeover, while a
// wrong entry could allow a second owner. Overlay file systems qualify, because their upper
// layer must be local.
var localFileSystems = map[uint32]bool{
	unix.EXT4_SUPER_MAGIC:      true, // also ext2 and ext3
	unix.XFS_SUPER_MAGIC:       true,
	unix.BTRFS_SUPER_MAGIC:     true,
	unix.F2FS_SUPER_MAGIC:      true,
	unix.TMPFS_MAGIC:           true,
	unix.RAMFS_MAGIC:           true,
	unix.OVERLAYFS_SUPER_MAGIC: true,
	0x2fc12fc1:                 true, // ZFS
	0xca451a4e:                 true, // bcachefs
	0x3153464a:                 true, // JFS
}

// remoteFileSystems names common file systems with nonlocal locks, for the warning.
var remoteFileSystems = map[uint32]string{
	unix.NFS_SUPER_MAGIC: "NFS",
	unix.SMB_SUPER_MAGIC: "SMB",
	0xff534d42:           "CIFS",
	0xfe534d42:           "SMB2",
	0x65735546:           "FUSE",
	unix.V9FS_MAGIC:      "9P",
	0x00c36400:           "Ceph",
	0x01161970:           "GFS2",
	0x7461636f:           "OCFS2",
	0x0bd00bd0:           "Lustre",
}

// identify returns the lock's ID, or why the lock proves nothing.
func identify(f *os.File) (string, error) {
	var fs unix.Statfs_t
	if err := unix.Fstatfs(int(f.Fd()), &fs); err != nil {
		return "", fmt.Errorf("detect file system type: %w", err)
	}
	if err := checkFileSystem(uint32(fs.Type)); err != nil { // magic numbers have 32 bits
		return "", err
	}
	var st unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &st); err != nil {
		return "", fmt.Errorf("stat lock file: %w", err)
	}
	boot, err := os.ReadFile(bootIDFile)
	if err != nil {
		return "", fmt.Errorf("read boot ID: %w", err)
	}
	return lockID(strings.TrimSpace(string(boot)), uint64(st.Dev), st.Ino) //nolint:unconvert // Dev is 32 bits on some platforms
}

// checkFileSystem returns an error if locks on the file system cannot be trusted.
func checkFileSystem(magic uint32) error {
	if localFileSystems[magic] {
		return nil
	}
	if kind := remoteFileSystems[magic]; kind != "" {
		return fmt.Errorf("the file system is %s, whose locks are not managed by the local kernel, and %w: put node.data_dir on a local disk", kind, errShared)
	}
	return fmt.Errorf("unknown file system type %#x, whose locks may not be managed by the local kernel: put node.data_dir on a local disk", magic)
}

// lockID derives an ID from values that are unique in combination. It hashes them, because they
// reveal details about the machine.
func lockID(boot string, device, inode uint64) (string, error) {
	if boot == "" {
		return "", errors.New("the kernel's boot ID is empty")
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "fairlead data directory lock\n%s\n%d\n%d\n", boot, device, inode))
	return hex.EncodeToString(sum[:]), nil
}
