package handler

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

func sysProcAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// niceness returns the runtime's own niceness. The kernel returns 20 minus the niceness, so
// that the value is never negative.
func niceness() int {
	n, err := syscall.Getpriority(syscall.PRIO_PROCESS, 0)
	if err != nil {
		return 0
	}
	return 20 - n
}

// execPath ensures that the process runs exactly the verified file: the process inherits the
// open file, and the returned path points to its descriptor. The path is a symlink with the
// binary's name, so that ps and top show that name instead of a number.
func execPath(path, dir string, file *os.File, files []*os.File) (string, []*os.File) {
	fd := fmt.Sprintf("/proc/self/fd/%d", len(files))
	link := filepath.Join(dir, filepath.Base(path))
	if _, err := os.Stat("/proc/self/fd/0"); err != nil {
		return file.Name(), files // without /proc, the file is run by its path after the check, as on other systems
	}
	if err := os.Symlink(fd, link); err != nil {
		return fd, append(files, file)
	}
	return link, append(files, file)
}

// awaitExit waits for the process to exit without reaping it. It always returns nil.
func awaitExit(p *os.Process) *os.ProcessState {
	for {
		err := unix.Waitid(unix.P_PID, p.Pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
		if err != unix.EINTR {
			return nil
		}
	}
}
