package handler

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

func executable(fs.FileInfo) bool { return true }

// sysProcAttr gives adapters a lower priority than the node, which renews the lease that the
// adapters need.
func sysProcAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.BELOW_NORMAL_PRIORITY_CLASS}
}

// lowerPriority does nothing: sysProcAttr has set the priority.
func lowerPriority(*os.Process) {}

// killGroup kills the process; on Windows it has no group.
func killGroup(p *os.Process) { _ = p.Kill() }

// lockFile is not supported, so directories left by dead runtimes are not removed.
func lockFile(*os.File) error { return errors.ErrUnsupported }

// socketPair is not supported: on Windows processes inherit only their standard streams.
func socketPair() (own, other *os.File, err error) { return nil, nil, errors.ErrUnsupported }
