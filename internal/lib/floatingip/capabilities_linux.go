package floatingip

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

const capabilities = 1<<unix.CAP_NET_ADMIN | 1<<unix.CAP_NET_RAW

// Refusal returns why this process cannot manage addresses, or "". The text continues a sentence
// that starts with the node's name.
func Refusal() string { return refusal() }

var refusal = sync.OnceValue(func() string {
	var sets [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	if err != nil || sets[0].Effective&capabilities != capabilities {
		return "needs CAP_NET_ADMIN and CAP_NET_RAW for a floating address"
	}
	for _, family := range []int{unix.AF_NETLINK, unix.AF_PACKET} {
		fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			return fmt.Sprintf("needs AF_NETLINK and AF_PACKET sockets for a floating address (%v)", err)
		}
		_ = unix.Close(fd) // it was never used
	}
	return ""
})

// WithholdCapabilities keeps the programs that this process starts from getting CAP_NET_ADMIN and
// CAP_NET_RAW. The process itself keeps them. Capabilities belong to threads, so it fails in a
// program that uses cgo.
func WithholdCapabilities() error {
	header, sets := &unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, new([2]unix.CapUserData)
	if err := unix.Capget(header, &sets[0]); err != nil {
		return fmt.Errorf("read capabilities: %w", err)
	}
	var errs []error
	if sets[0].Inheritable&capabilities != 0 {
		sets[0].Inheritable &^= capabilities // also removes them from the ambient set
		_, _, errno := syscall.AllThreadsSyscall(unix.SYS_CAPSET, uintptr(unsafe.Pointer(header)), uintptr(unsafe.Pointer(sets)), 0)
		runtime.KeepAlive(header)
		runtime.KeepAlive(sets)
		if errno != 0 {
			errs = append(errs, fmt.Errorf("change inheritable capabilities: %w", errno))
		}
	}
	if os.Geteuid() != 0 {
		return errors.Join(errs...)
	}
	for _, c := range []uintptr{unix.CAP_NET_ADMIN, unix.CAP_NET_RAW} { // root's programs get the whole bounding set
		if sets[0].Permitted&(1<<c) == 0 {
			continue
		}
		if _, _, errno := syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_CAPBSET_DROP, c, 0); errno != 0 {
			return errors.Join(append(errs, fmt.Errorf("change the capability bounding set: %w", errno))...)
		}
	}
	return errors.Join(errs...)
}
