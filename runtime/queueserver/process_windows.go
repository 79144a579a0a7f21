package queueserver

import "syscall"

// sysProcAttr puts the program in its own process group. Ctrl+C then reaches only the node, which
// stops the program last.
func sysProcAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

const programSuffix = ".exe"
