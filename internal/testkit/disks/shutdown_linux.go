package disks

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// The ioctl EXT4_IOC_SHUTDOWN, which XFS calls XFS_IOC_GOINGDOWN, and its flag for not flushing the journal.
const (
	ioctlShutDown = 0x8004587d
	noLogFlush    = 2
)

// shutDown stops all writes to the file system at dir. It refuses any file system but the image's,
// because it would stop the machine's own just as well.
func shutDown(dir, image string) error {
	root, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := checkImage(root, image); err != nil {
		return err
	}
	return unix.IoctlSetPointerInt(int(root.Fd()), ioctlShutDown, noLogFlush)
}

// checkImage returns an error unless the file is on a loop device for the image.
func checkImage(f *os.File, image string) error {
	var stat unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &stat); err != nil {
		return err
	}
	image, err := filepath.EvalSymlinks(image)
	if err != nil {
		return err
	}
	backing, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/loop/backing_file", unix.Major(stat.Dev), unix.Minor(stat.Dev)))
	if err != nil || strings.TrimSpace(string(backing)) != image {
		return fmt.Errorf("%s is not on the test's own disk %s", f.Name(), image)
	}
	return nil
}

// unmount detaches the file system. Its loop device is freed with its last user.
func unmount(dir string) error { return unix.Unmount(dir, unix.MNT_DETACH) }

func syncFileSystem(dir string) error {
	root, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return unix.Syncfs(int(root.Fd()))
}
