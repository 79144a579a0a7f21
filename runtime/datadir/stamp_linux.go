package datadir

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// fileIdentity returns a file's inode number and birth time, which survive a rename, a chown and a
// reboot but not a copy. It returns "" on file systems whose inode numbers may change.
func fileIdentity(path string) string {
	var fs unix.Statfs_t
	if unix.Statfs(path, &fs) != nil || !localFileSystems[uint32(fs.Type)] {
		return ""
	}
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO|unix.STATX_BTIME, &st) != nil {
		return ""
	}
	if st.Mask&unix.STATX_BTIME == 0 {
		st.Btime = unix.StatxTimestamp{}
	}
	return fmt.Sprintf("%d-%d.%09d", st.Ino, st.Btime.Sec, st.Btime.Nsec)
}
