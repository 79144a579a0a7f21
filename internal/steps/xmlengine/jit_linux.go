package xmlengine

import (
	"errors"
	"io/fs"
	"sync"
	"syscall"
)

// allowsJIT detects systemd's MemoryDenyWriteExecute, which child processes inherit.
var allowsJIT = sync.OnceValue(func() bool {
	page, err := syscall.Mmap(-1, 0, 1, syscall.PROT_READ|syscall.PROT_WRITE|syscall.PROT_EXEC, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	if err == nil {
		_ = syscall.Munmap(page)
	}
	return !errors.Is(err, fs.ErrPermission)
})
