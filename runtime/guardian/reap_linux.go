package guardian

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/lib/procscan"
)

const (
	// minReapWait is how long to wait for a child to exit before searching for new children. The
	// wait doubles up to maxReapWait.
	minReapWait = 5 * time.Millisecond
	maxReapWait = time.Second
)

// reap reaps all children that have exited, and reports whether any remain. If it returns false,
// the kernel has reported ECHILD, which proves that no descendant remains: a process whose
// parent exits becomes the subreaper's child before that parent can be reaped.
func reap(ended func(pid int, status unix.WaitStatus)) (left bool) {
	for {
		var status unix.WaitStatus
		// WALL includes children that clone(2) created without SIGCHLD.
		pid, err := unix.Wait4(-1, &status, unix.WNOHANG|unix.WALL, nil)
		switch {
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.ECHILD):
			return false
		case err != nil || pid == 0:
			return true
		default:
			ended(pid, status)
		}
	}
}

// killDescendants kills and reaps every descendant, and returns nil once none remain. It gives
// up only if the guardian is stopping and sweepLimit has passed.
//
// It repeatedly kills the guardian's direct children, because the children of a killed process
// are reparented to the guardian. No other process can reap them, so their PIDs cannot have been
// reused.
func (g *guardian) killDescendants(c *child) error {
	begun, complained := time.Now(), false
	for rounds := 0; g.reap(c); rounds++ {
		err := g.killChildren()
		if time.Since(begun) >= g.cfg.sweepLimit {
			if g.stopping {
				return err
			}
			if !complained {
				complained = true
				g.log.Error("cannot kill some of the runtime's processes; the runtime will not be declared dead or restarted until they exit", "error", err)
				g.systemd.status("waiting for killed processes to exit")
			}
		}
		g.await(pause.Doubling(minReapWait, maxReapWait, rounds))
	}
	return nil
}

// killChildren kills this process's children and returns an error that names them.
func (g *guardian) killChildren() error {
	pids, err := children()
	if err != nil {
		return err
	}
	var failed []error
	for _, pid := range pids {
		if err := g.cfg.kill(pid); err != nil && !errors.Is(err, unix.ESRCH) {
			failed = append(failed, fmt.Errorf("kill %d: %w", pid, err))
		}
	}
	return &survivorsError{pids, failed}
}

// survivorsError names the children that had to be killed.
type survivorsError struct {
	pids   []int
	failed []error
}

func (e *survivorsError) Error() string {
	var texts []string
	for _, pid := range e.pids[:min(len(e.pids), 8)] {
		p := procscan.Stat(pid)
		texts = append(texts, fmt.Sprintf("%d (%s, state %s)", pid, p.Name, p.State))
	}
	for _, err := range e.failed[:min(len(e.failed), 8)] {
		texts = append(texts, err.Error())
	}
	return "processes still alive after SIGKILL: " + strings.Join(texts, ", ")
}

// await waits until a child may have exited or d has passed, handling signals in the meantime.
func (g *guardian) await(d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-g.ended:
	case <-timer.C:
	case s := <-g.signals:
		g.handleSignal(nil, s)
	case <-g.ctx.Done():
		g.stop(nil, unix.SIGTERM)
		select { // wait without ctx, which has already ended
		case <-g.ended:
		case <-timer.C:
		}
	}
}

// reap reaps the children that have exited, records the runtime's exit status, and reports
// whether any children remain.
func (g *guardian) reap(c *child) (left bool) {
	return reap(func(pid int, status unix.WaitStatus) {
		if c != nil && pid == c.pid {
			c.ended, c.status = true, status
			return
		}
		g.reaped++
	})
}

// children returns this process's children. Children of a thread that ends during the search
// may be missing.
func children() ([]int, error) {
	const tasks = "/proc/self/task"
	threads, err := os.ReadDir(tasks)
	if err != nil {
		return nil, fmt.Errorf("find children: %w", err)
	}
	var pids []int
	for _, thread := range threads {
		data, err := os.ReadFile(tasks + "/" + thread.Name() + "/children")
		if errors.Is(err, os.ErrNotExist) {
			return scanChildren() // the kernel lacks this file, or the thread has ended
		}
		if err != nil {
			return nil, fmt.Errorf("find children: %w", err)
		}
		for _, field := range bytes.Fields(data) {
			if pid, err := strconv.Atoi(string(field)); err == nil {
				pids = append(pids, pid)
			}
		}
	}
	return pids, nil
}

// scanChildren finds the children by reading the parents of all processes.
func scanChildren() ([]int, error) {
	pids, err := procscan.PIDs()
	if err != nil {
		return nil, fmt.Errorf("find children: %w", err)
	}
	self := os.Getpid()
	return slices.DeleteFunc(pids, func(pid int) bool { return procscan.Stat(pid).Parent != self }), nil
}

// checkProc verifies that /proc belongs to this process's PID namespace.
func checkProc() error {
	self, err := os.Readlink("/proc/self")
	if err != nil {
		return fmt.Errorf("the guardian needs /proc; mount it, or run with --no-guardian: %w", err)
	}
	if self != strconv.Itoa(os.Getpid()) {
		return fmt.Errorf("/proc belongs to another PID namespace (process %d appears there as %s); mount /proc for this namespace, or run with --no-guardian",
			os.Getpid(), self)
	}
	return nil
}
