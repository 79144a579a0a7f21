//go:build unix

package queueserver

import "syscall"

// sysProcAttr puts the program in its own process group. Terminal signals then reach only the
// node, which stops the program last.
func sysProcAttr() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

const programSuffix = ""
