package filesum

import (
	"io/fs"
	"syscall"
	"time"
)

func fileVersionOf(info fs.FileInfo) (v fileVersion, ok bool) {
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return v, false
	}
	return fileVersion{device: st.Dev, inode: st.Ino, size: st.Size, changed: time.Unix(st.Ctim.Unix())}, true
}
