package program

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/fairlead-io/fairlead/internal/lib/procscan"
)

// tree is a program and its descendants, in a process group of their own.
//
// The kernel kills the group when the plugin ends, however it ends: the plugin holds both ends of
// a pipe, and each is set up to send SIGKILL to the group when the other is closed (see O_ASYNC,
// F_SETOWN and F_SETSIG in fcntl(2)). Descendants that leave the group still have the plugin's
// FAIRLEAD_HANDLER, by which the node finds them.
type tree struct {
	process *os.Process
	mark    string
	pipe    [2]int
}

func startTree(cmd *exec.Cmd, mark string) (*tree, error) {
	// Pdeathsig covers the time until the pipe is set up.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	t := &tree{process: cmd.Process, mark: mark}
	if err := t.tieToPlugin(); err != nil {
		t.kill()
		_ = cmd.Wait() // it was killed
		return nil, fmt.Errorf("set up its process group: %w", err)
	}
	return t, nil
}

func (t *tree) tieToPlugin() (err error) {
	if err := unix.Pipe2(t.pipe[:], unix.O_CLOEXEC); err != nil {
		return err
	}
	for _, fd := range t.pipe {
		_, errOwner := unix.FcntlInt(uintptr(fd), unix.F_SETOWN, -t.process.Pid)
		_, errSignal := unix.FcntlInt(uintptr(fd), unix.F_SETSIG, int(unix.SIGKILL))
		_, errAsync := unix.FcntlInt(uintptr(fd), unix.F_SETFL, unix.O_ASYNC)
		err = errors.Join(err, errOwner, errSignal, errAsync)
	}
	if err != nil {
		t.close()
	}
	return err
}

// kill kills the group, and the descendants that have left it but still have the mark.
func (t *tree) kill() {
	_ = t.process.Kill()
	_ = unix.Kill(-t.process.Pid, unix.SIGKILL)
	// A process may start another one during a scan, so repeat until a scan finds nothing new.
	killed := map[int]bool{}
	for range maxScans {
		before := len(killed)
		if t.killMarked(killed); len(killed) == before {
			return
		}
	}
}

const maxScans = 10

func (t *tree) killMarked(killed map[int]bool) {
	pids, _ := procscan.PIDs() // without /proc, only the group is killed
	for _, pid := range pids {
		if killed[pid] {
			continue
		}
		// FindProcess opens a pidfd, so the signal cannot reach a later process with the same ID.
		p, err := os.FindProcess(pid)
		if err != nil {
			continue
		}
		if bytes.Contains(procscan.Stat(pid).Environ(), []byte(t.mark+"\x00")) {
			killed[pid] = p.Kill() == nil
		}
		_ = p.Release()
	}
}

// close kills what is left of the group.
func (t *tree) close() {
	_ = unix.Close(t.pipe[0])
	_ = unix.Close(t.pipe[1])
}
