package main

import (
	"encoding/binary"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

const (
	// dosAttributes is the extended attribute in which the SMB client shows a file's Windows attributes.
	dosAttributes = "user.cifs.dosattrib"
	dosReadOnly   = 0x1
	dosHidden     = 0x2
)

// unhide clears a file's hidden attribute. Samba reports it for a name that starts with a
// dot, and stores it when such a file is renamed to another such name, or made read-only. The file
// would then stay hidden under its final name. Other file systems have no such attribute.
func unhide(root *os.Root, name string) {
	path := filepath.Join(root.Name(), name)
	value := make([]byte, 4)
	if _, err := unix.Lgetxattr(path, dosAttributes, value); err != nil {
		return
	}
	attributes := binary.NativeEndian.Uint32(value)
	if attributes&dosHidden == 0 {
		return
	}
	if attributes&dosReadOnly != 0 {
		_ = root.Chmod(name, fileMode) // the next call needs that, and makes the file read-only again
	}
	binary.NativeEndian.PutUint32(value, attributes&^dosHidden)
	_ = unix.Lsetxattr(path, dosAttributes, value, 0) // a hidden delivery is better than none
}
