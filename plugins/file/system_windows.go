package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"

	"github.com/fairlead-io/fairlead/sdk"
)

// openShared opens an existing file. It fails with a sharing violation if another program uses the file
// in a way that share does not allow.
func openShared(path string, access, share uint32) (*os.File, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	handle, err := windows.CreateFile(name, access, share, nil, windows.OPEN_EXISTING, windows.FILE_ATTRIBUTE_NORMAL, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(handle), path), nil
}

// openReceived opens a file for reading, unless a program has it open for writing. No writer can
// open it until it is closed.
func openReceived(path string) (*os.File, error) {
	return openShared(path, windows.GENERIC_READ, windows.FILE_SHARE_READ|windows.FILE_SHARE_DELETE)
}

// isDeleted reports whether a listed file has been deleted. It stays listed until its last handle is
// closed, and only the native API distinguishes that from "access denied".
func isDeleted(dir, base string) bool {
	parent, err := os.Open(dir)
	if err != nil {
		return false
	}
	defer parent.Close()
	name, err := windows.NewNTUnicodeString(base)
	if err != nil {
		return false
	}
	object := windows.OBJECT_ATTRIBUTES{RootDirectory: windows.Handle(parent.Fd()), ObjectName: name}
	object.Length = uint32(unsafe.Sizeof(object))
	const shareAll = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
	var handle windows.Handle
	err = windows.NtCreateFile(&handle, windows.FILE_READ_ATTRIBUTES, &object, new(windows.IO_STATUS_BLOCK),
		nil, 0, shareAll, windows.FILE_OPEN, windows.FILE_OPEN_REPARSE_POINT, 0, 0)
	if err == nil {
		_ = windows.CloseHandle(handle)
	}
	return errors.Is(err, windows.STATUS_DELETE_PENDING) || errors.Is(err, windows.STATUS_OBJECT_NAME_NOT_FOUND)
}

// withoutWriters calls change while no program has the file open for writing. Windows would
// otherwise delete or move a file whose writer allows that.
func withoutWriters(path string, change func() error) error {
	file, err := openReceived(path)
	if isInUse(err) {
		return err
	}
	if err == nil { // change reports other errors
		defer file.Close()
	}
	return change()
}

// replace renames a file over another. Windows reports a target that is open as "access denied",
// so replace checks whether that is the reason.
func replace(dir *os.Root, from, to string) error {
	err := dir.Rename(from, to)
	if !errors.Is(err, windows.ERROR_ACCESS_DENIED) {
		return err
	}
	file, openErr := openShared(filepath.Join(dir.Name(), to), windows.DELETE, 0)
	if isInUse(openErr) {
		return openErr
	}
	if openErr == nil {
		_ = file.Close()
	}
	return dir.Rename(from, to) // the other program may have just closed it
}

// renameatNoReplace renames a file, and returns fs.ErrExist if the new name exists.
func renameatNoReplace(fromDir *os.File, from string, toDir *os.File, to string) error {
	from, to = native(filepath.Join(fromDir.Name(), from)), native(filepath.Join(toDir.Name(), to))
	source, fromErr := windows.UTF16PtrFromString(from)
	target, toErr := windows.UTF16PtrFromString(to)
	err := errors.Join(fromErr, toErr)
	if err == nil {
		err = windows.MoveFileEx(source, target, windows.MOVEFILE_WRITE_THROUGH)
	}
	if err != nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
	return nil
}

// setTime sets the time through the writer's own handle. Closing that handle could overwrite a time
// set by name.
func (w *writer) setTime(modified time.Time) error {
	t := windows.NsecToFiletime(modified.UnixNano())
	return os.NewSyscallError("set file time", windows.SetFileTime(windows.Handle(w.Fd()), nil, &t, &t))
}

// checkVolume returns an [sdk.Disconnected] error if the directory's drive or share is unavailable.
// Its files would otherwise seem to have been deleted.
func checkVolume(directory string) error {
	volume := filepath.VolumeName(directory)
	_, err := os.Stat(volume + `\`)
	switch {
	case !errors.Is(err, fs.ErrNotExist) && !isUnreachable(err):
		return nil // access to the root is not required
	case len(volume) == len("C:"):
		return sdk.Disconnected(fmt.Errorf(`drive %s is unavailable: %v; a service cannot use mapped drives, so write a share as \\server\share`, volume, err))
	}
	return sdk.Disconnected(fmt.Errorf("share %s is unavailable: %v; check the server, and that the node's account has access", volume, err))
}
