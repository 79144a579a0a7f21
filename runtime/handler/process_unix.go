//go:build unix

package handler

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

func executable(info fs.FileInfo) bool { return info.Mode()&0o111 != 0 }

// killedStatus is the status of a process that killGroup has killed.
const killedStatus = "signal: killed"

// systemEnv lists the variables that adapters inherit in addition to inheritedEnv.
var systemEnv []string

func isNotExecutable(err error) bool { return errors.Is(err, syscall.ENOEXEC) }

func writableByOthers(info fs.FileInfo) bool { return info.Mode().Perm()&0o022 != 0 }

// contain does nothing: sysProcAttr has given the process its own group.
func contain(*os.Process, string) error { return nil }

// killGroup kills p and its initial process group, which p may have left. The caller must
// know that p has not been reaped.
func killGroup(p *os.Process) {
	_ = p.Kill()
	_ = syscall.Kill(-p.Pid, syscall.SIGKILL)
}

// nicenessOffset is how much lower the adapters' priority is than the node's. The node renews
// the lease that the adapters depend on, so it must come first when CPU is scarce. Lowering the
// priority needs no privileges.
const nicenessOffset = 5

// lowerPriority lowers the priority of a process, its threads and its group. Later threads
// and processes inherit the priority.
func lowerPriority(p *os.Process) {
	// Best effort: the process also works at normal priority.
	_ = syscall.Setpriority(syscall.PRIO_PGRP, p.Pid, min(niceness()+nicenessOffset, 19))
}

// socketPair returns two connected sockets. Only this process and one that inherits a socket
// can use them.
func socketPair() (own, other *os.File, err error) {
	// No process may be started between creating the descriptors and marking them
	// close-on-exec.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, err
	}
	for _, fd := range fds {
		syscall.CloseOnExec(fd)
	}
	return os.NewFile(uintptr(fds[0]), "connection"), os.NewFile(uintptr(fds[1]), "connection"), nil
}
