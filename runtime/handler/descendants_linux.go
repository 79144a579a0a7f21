package handler

import (
	"bytes"
	"fmt"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/lib/procscan"
)

// killDescendants kills the descendants that have outlived a handler. It returns one that still
// exists after the timeout, or nil if there is none or /proc could not be scanned in time.
//
// Descendants are identified by the inherited variable markEnv and, if group is not 0, by their
// process group. In that case the caller must ensure that the group ID cannot have been reused.
// A descendant that has both removed the variable and left the group is not found; the guardian
// kills such processes together with the runtime. On Linux before 5.3, which has no race-free
// way to signal a process after examining it, no descendants are found.
func killDescendants(mark string, group int, within time.Duration) *survivor {
	deadline := time.NewTimer(within)
	defer deadline.Stop()
	q := &scanTarget{mark: mark, group: group}
	began := time.Now()
	for scans := 0; ; scans++ {
		c := procScans.join(q)
		select {
		case <-c.done:
		case <-deadline.C:
			return nil
		}
		found, ok := c.found[q]
		if !ok && (!c.ambiguous || time.Since(began) > rescanTimeout) {
			return nil
		}
		next := time.NewTimer(pause.Doubling(time.Millisecond, 100*time.Millisecond, scans))
		select {
		case <-next.C:
		case <-deadline.C:
			next.Stop()
			if !ok {
				return nil
			}
			return &found
		}
	}
}

// rescanTimeout limits how long to rescan for processes that cannot be identified yet. On a busy
// machine, a process can take 100 ms or more to start.
const rescanTimeout = 500 * time.Millisecond

// scanTarget describes the descendants of one handler.
type scanTarget struct {
	mark  string
	group int
}

// procScan is one scan of all processes, shared by all waiting callers of killDescendants. If a
// thousand handlers exit together, a thousand separate scans would overload the machine.
type procScan struct {
	targets []*scanTarget
	done    chan struct{}
	// found has one process for each target with remaining processes. Valid after done.
	found map[*scanTarget]survivor
	// ambiguous means that some process could belong to any target, and only a later scan can
	// identify it.
	ambiguous bool
}

// procScanner runs scans back to back for as long as callers are waiting.
type procScanner struct {
	mu      sync.Mutex
	next    *procScan // not started yet
	running bool
}

var procScans procScanner

// join adds a target to the next scan.
func (r *procScanner) join(q *scanTarget) *procScan {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next == nil {
		r.next = &procScan{done: make(chan struct{}), found: map[*scanTarget]survivor{}}
	}
	r.next.targets = append(r.next.targets, q)
	if !r.running {
		r.running = true
		go r.run() // exits when no caller is waiting
	}
	return r.next
}

func (r *procScanner) run() {
	for {
		r.mu.Lock()
		c := r.next
		r.next = nil
		r.running = c != nil
		r.mu.Unlock()
		if c == nil {
			return
		}
		c.scan()
		close(c.done)
	}
}

// scan reads /proc once and kills the descendants of all targets.
func (c *procScan) scan() {
	marks, groups := map[string]*scanTarget{}, map[int]*scanTarget{}
	for _, q := range c.targets {
		marks[q.mark] = q
		if q.group != 0 {
			groups[q.group] = q
		}
	}
	pids, err := procscan.PIDs()
	if err != nil {
		return // without /proc, no descendant is found, as on other systems
	}
	self := os.Getpid()
	for _, pid := range pids {
		if pid != self {
			c.examine(pid, marks, groups)
		}
	}
}

func (c *procScan) examine(pid int, marks map[string]*scanTarget, groups map[int]*scanTarget) {
	// Open the pidfd before examining the process, so that the signal cannot reach another
	// process if the PID is reused.
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return
	}
	defer unix.Close(fd)
	p := procscan.Stat(pid)
	if !p.Alive() || p.KernelThread {
		return
	}
	q := groups[p.Group]
	if q == nil {
		c.ambiguous = c.ambiguous || inTransition(p)
		if q = marks[markOf(p)]; q == nil {
			return
		}
	}
	_ = unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0)
	// Targets with the same mark share the result.
	for _, other := range c.targets {
		if other == q || other.mark == q.mark {
			c.found[other] = survivor{pid: pid, state: describeState(pid, p.State)}
		}
	}
}

// markOf returns the value of markEnv in the process's initial environment, or "".
func markOf(p procscan.Process) string {
	prefix := []byte(markEnv + "=")
	for kv := range bytes.SplitSeq(p.Environ(), []byte{0}) {
		if v, ok := bytes.CutPrefix(kv, prefix); ok {
			return string(v)
		}
	}
	return ""
}

// inTransition reports whether the process is starting or exiting, so that only a later scan can
// identify it. A starting process gets its environment last, after its parent has resumed, and
// an exiting process loses its environment first. Only orphans matter: a process whose parent is
// alive is either found along with its parent or is not a descendant.
func inTransition(p procscan.Process) bool {
	if p.Parent != 1 && p.Parent != os.Getpid() && p.Parent != os.Getppid() { // orphans become children of init or of the guardian
		return false
	}
	return p.Blocked() || p.Exiting || p.NoEnvironment && os.Getuid() == 0
}

// stateOf describes a process's state, or returns "" if the process does not exist. If the main
// thread has exited, it describes another thread.
func stateOf(pid int) string {
	p := procscan.Stat(pid)
	if p.State == "" {
		return ""
	}
	if p.State == "Z" {
		threads, _ := procscan.Threads(pid)
		for _, id := range threads {
			if other := procscan.Stat(id); other.Alive() {
				return describeState(id, other.State)
			}
		}
	}
	return describeState(pid, p.State)
}

var stateNames = map[string]string{
	"R": "running", "S": "sleeping", "D": "uninterruptible sleep", "T": "stopped", "t": "traced",
	"Z": zombie, "X": "dead", "I": "idle",
}

func describeState(pid int, state string) string {
	name := stateNames[state]
	if name == "" {
		name = "state " + state
	}
	// wchan names the kernel function in which the process is blocked. It is "0" if the process
	// is not blocked or we lack permission.
	at, err := os.ReadFile(fmt.Sprintf("/proc/%d/wchan", pid))
	if err == nil && len(at) > 0 && string(at) != "0" {
		name += " in " + string(at)
	}
	return name
}
