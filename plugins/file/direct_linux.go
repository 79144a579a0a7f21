package main

import (
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// directUnit is the alignment of direct writes, a multiple of all page and disk block sizes.
const directUnit = 64 << 10

// supportsDirectIO reports whether f is on a local file system known to support O_DIRECT.
func supportsDirectIO(f *os.File) bool {
	var system unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &system) != nil {
		return false
	}
	return uint32(system.Type) == unix.EXT4_SUPER_MAGIC || uint32(system.Type) == unix.XFS_SUPER_MAGIC // magic numbers are 32 bits
}

// writeDirect writes up to n bytes to disk straight from another file's page cache, and advances
// both offsets. The content is neither copied nor cached twice. It writes only multiples of
// directUnit. If it returns errors.ErrUnsupported, the caller must copy the rest.
func writeDirect(to, from *os.File, n int64) (written int64, err error) {
	offset, err := from.Seek(0, io.SeekCurrent)
	if n -= n % directUnit; err != nil || n == 0 || offset%directUnit != 0 {
		return 0, errors.ErrUnsupported
	}
	// Only the kernel reads these pages, so a truncated file causes an error rather than SIGBUS.
	pages, err := unix.Mmap(int(from.Fd()), offset, int(n), unix.PROT_READ, unix.MAP_SHARED|unix.MAP_POPULATE)
	if err != nil {
		return 0, errors.ErrUnsupported
	}
	defer func() { _ = unix.Munmap(pages) }()
	flags, err := unix.FcntlInt(to.Fd(), unix.F_GETFL, 0)
	if err == nil {
		_, err = unix.FcntlInt(to.Fd(), unix.F_SETFL, flags|unix.O_DIRECT)
	}
	if err != nil {
		return 0, errors.ErrUnsupported
	}
	count, err := to.Write(pages)
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.EFAULT) {
		err = errors.ErrUnsupported
	}
	_, flagsErr := unix.FcntlInt(to.Fd(), unix.F_SETFL, flags)
	_, seekErr := from.Seek(int64(count), io.SeekCurrent)
	if undone := errors.Join(flagsErr, seekErr); undone != nil {
		return int64(count), undone
	}
	return int64(count), err
}
