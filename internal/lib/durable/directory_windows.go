package durable

import (
	"io/fs"
	"slices"

	"golang.org/x/sys/windows"
)

// flushFailures mean that changes may be lost. File systems that cannot flush a directory report
// that with many different errors, so all others are ignored.
var flushFailures = []error{
	windows.ERROR_IO_DEVICE, windows.ERROR_CRC, windows.ERROR_WRITE_FAULT, windows.ERROR_DISK_FULL,
	windows.ERROR_NETNAME_DELETED, windows.ERROR_UNEXP_NET_ERR, windows.ERROR_SEM_TIMEOUT,
}

// Directory flushes a directory, if the file system supports that and the user may add files to it.
func Directory(path string) error {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return err
	}
	// Flushing needs write access, which os.Open does not request.
	dir, err := windows.CreateFile(name, windows.FILE_WRITE_DATA, windows.FILE_SHARE_READ|windows.FILE_SHARE_WRITE|windows.FILE_SHARE_DELETE,
		nil, windows.OPEN_EXISTING, windows.FILE_FLAG_BACKUP_SEMANTICS, 0)
	if err == nil {
		defer windows.CloseHandle(dir)
		err = windows.FlushFileBuffers(dir)
	}
	if slices.Contains(flushFailures, err) {
		return &fs.PathError{Op: "sync", Path: path, Err: err}
	}
	return nil
}
