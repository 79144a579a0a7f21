package main

import (
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// directUnit is a multiple of the sizes of pages and of disk blocks, at whose bounds a direct write
// has to begin and end.
const directUnit = 64 << 10

// takesDirect reports whether a file is on a local file system that writes directly without further
// conditions.
func takesDirect(f *os.File) bool {
	var system unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &system) != nil {
		return false
	}
	return uint32(system.Type) == unix.EXT4_SUPER_MAGIC || uint32(system.Type) == unix.XFS_SUPER_MAGIC // the numbers have 32 bits
}

// writeDirect has the disk take up to n bytes straight from the cached pages of another file, and
// advances both files. The content is then neither copied nor in memory twice. It writes whole units
// only. If the error is errors.ErrUnsupported, the rest has to be copied.
func writeDirect(to, from *os.File, n int64) (written int64, err error) {
	offset, err := from.Seek(0, io.SeekCurrent)
	if n -= n % directUnit; err != nil || n == 0 || offset%directUnit != 0 {
		return 0, errors.ErrUnsupported
	}
	// Only the kernel reads these pages, so a file that is too short is an error and no signal.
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
