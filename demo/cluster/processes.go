package cluster

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// Part is the role of a process within a node.
type Part string

// The parts of a node. On platforms without a guardian, a node consists of a runtime and its
// plugins.
const (
	Guardian Part = "guardian"
	Runtime  Part = "runtime"
	Plugin   Part = "plugin"
	// QueueServer runs only with Config.QueueServers.
	QueueServer Part = "queue server"
)

// Process is one process of a node.
type Process struct {
	PID  int
	Part Part
	// Adapter is the name of a plugin's adapter.
	Adapter string
}

// Signal sends a signal to the process. It returns os.ErrProcessDone if the process has exited.
func (p Process) Signal(s syscall.Signal) error { return signal(p.PID, s) }

// adapterPrefix is the prefix of every plugin binary's name.
const adapterPrefix = "fairlead-adapter-"

// exitTimeout is how long to wait for killed processes to exit.
const exitTimeout = 10 * time.Second

// PID returns the ID of the process that Start launched, or 0 if it is not running. That process
// is the guardian, or the runtime if there is no guardian.
func (n *Node) PID() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd == nil {
		return 0
	}
	select {
	case <-n.done:
		return 0
	default:
		return n.cmd.Process.Pid
	}
}

// Processes returns the process that Start launched and its descendants, or nothing if the node
// is not running. It requires /proc.
func (n *Node) Processes() ([]Process, error) {
	root := n.PID()
	if root == 0 {
		return nil, nil
	}
	all, err := processTable()
	if err != nil {
		return nil, fmt.Errorf("list the processes of %s: %w", n.Name, err)
	}
	found := classify(root, all)
	n.mu.Lock()
	defer n.mu.Unlock()
	// While it restarts the runtime, a guardian has no children and looks like a runtime itself.
	switch {
	case len(found) > 0 && found[0].Part == Guardian:
		n.guardian = root
	case len(found) > 0 && n.guardian == root:
		found[0].Part = Guardian
	}
	return found, nil
}

// proc is one entry in the process table.
type proc struct {
	pid, parent int
	// args is the command line.
	args []string
}

// classify identifies root and its descendants. Root is a guardian if it has a child with the
// same command, which is the runtime.
func classify(root int, all []proc) []Process {
	children := map[int][]proc{}
	var top proc
	for _, p := range all {
		children[p.parent] = append(children[p.parent], p)
		if p.pid == root {
			top = p
		}
	}
	if top.pid == 0 {
		return nil
	}
	var found []Process
	first := Runtime
	var walk func(p proc)
	walk = func(p proc) {
		for _, c := range children[p.pid] {
			name := base(c)
			switch {
			case strings.HasPrefix(name, adapterPrefix):
				adapter := strings.TrimPrefix(name, adapterPrefix)
				found = append(found, Process{PID: c.pid, Part: Plugin, Adapter: adapter})
			case name == queueserver.Program:
				found = append(found, Process{PID: c.pid, Part: QueueServer})
			case slices.Contains(c.args, "run") && name == base(top):
				first = Guardian
				found = append(found, Process{PID: c.pid, Part: Runtime})
			default:
				continue // an unrelated short-lived process
			}
			walk(c)
		}
	}
	walk(top)
	return append([]Process{{PID: root, Part: first}}, found...)
}

// base returns the program's base name.
func base(p proc) string {
	if len(p.args) == 0 {
		return ""
	}
	return p.args[0][strings.LastIndexByte(p.args[0], '/')+1:]
}

// PIDs returns the IDs of the node's processes with the given parts, or of all if no parts are
// given.
func (n *Node) PIDs(parts ...Part) ([]int, error) {
	all, err := n.Processes()
	var pids []int
	for _, p := range all {
		if len(parts) == 0 || slices.Contains(parts, p.Part) {
			pids = append(pids, p.PID)
		}
	}
	return pids, err
}

// Signal sends a signal to the process that Start launched.
func (n *Node) Signal(s syscall.Signal) error {
	pid := n.PID()
	if pid == 0 {
		return fmt.Errorf("%s is not running", n.Name)
	}
	return signal(pid, s)
}

// SignalParts sends a signal to the node's processes with the given parts, parents first, and
// returns their IDs. It returns an error if there are none.
func (n *Node) SignalParts(s syscall.Signal, parts ...Part) ([]int, error) {
	pids, err := n.PIDs(parts...)
	if err == nil && len(pids) == 0 {
		err = fmt.Errorf("%s has no %v process", n.Name, parts)
	}
	for _, pid := range pids {
		// A process may exit between the listing and the signal.
		if e := signal(pid, s); e != nil && !errors.Is(e, os.ErrProcessDone) {
			err = errors.Join(err, fmt.Errorf("signal process %d of %s: %w", pid, n.Name, e))
		}
	}
	return pids, err
}

// Kill kills all of the node's processes, like a power failure, and waits for them to exit. It
// kills the guardian first, so that it cannot notify the cluster.
func (n *Node) Kill() error {
	pids, err := n.PIDs()
	if err != nil { // without /proc, only the root process is known
		pids = []int{n.PID()}
	}
	if len(pids) == 0 || pids[0] == 0 {
		return fmt.Errorf("%s is not running", n.Name)
	}
	n.mu.Lock()
	done := n.done
	n.mu.Unlock()
	var errs []error
	for _, pid := range pids {
		if err := signal(pid, syscall.SIGKILL); err != nil && !errors.Is(err, os.ErrProcessDone) {
			errs = append(errs, fmt.Errorf("kill process %d of %s: %w", pid, n.Name, err))
		}
	}
	end := time.NewTimer(exitTimeout)
	defer end.Stop()
	select {
	case <-done:
	case <-end.C:
		return errors.Join(append(errs, fmt.Errorf("%s: process %d is still running %v after SIGKILL", n.Name, pids[0], exitTimeout))...)
	}
	return errors.Join(append(errs, Gone(pids, exitTimeout))...)
}

// Gone waits until all of the processes have exited. A zombie counts as exited.
func Gone(pids []int, within time.Duration) error {
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(within); ; <-tick.C {
		left := slices.DeleteFunc(slices.Clone(pids), func(pid int) bool { return !Alive(pid) })
		if len(left) == 0 {
			return nil
		}
		if time.Now().After(end) {
			return fmt.Errorf("processes %v are still running after %v", left, within)
		}
	}
}

// Freeze sends SIGSTOP to the node's processes with the given parts, or to all if no parts are
// given. If processes cannot be listed, it signals only the process that Start launched.
func (n *Node) Freeze(parts ...Part) error { return n.hold(stopSignal, parts) }

// Thaw resumes frozen processes with SIGCONT.
func (n *Node) Thaw(parts ...Part) error { return n.hold(continueSignal, parts) }

func (n *Node) hold(s syscall.Signal, parts []Part) error {
	if _, err := n.Processes(); err != nil {
		return n.Signal(s)
	}
	_, err := n.SignalParts(s, parts...)
	return err
}
