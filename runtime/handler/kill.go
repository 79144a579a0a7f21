package handler

import (
	"fmt"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const (
	// markEnv is the environment variable that identifies a handler's descendants, even if
	// they have left the process group or lost their parent. Its value is the path of the
	// handler's private directory.
	markEnv = protocol.HandlerDirEnv
	// descendantScanTimeout limits the search for descendants after the process has exited.
	descendantScanTimeout = time.Second
)

// zombie is the state of a process that has exited but has not been reaped.
const zombie = "zombie"

// killFuncs holds the functions that kill a process. Tests replace them to simulate a process
// that survives SIGKILL.
type killFuncs struct {
	// signal kills the process and its group without waiting.
	signal func(*os.Process)
	// descendants kills the descendants that have left the group; see killDescendants.
	descendants func(mark string, group int, within time.Duration) *survivor
}

// survivor is a process that still exists after SIGKILL.
type survivor struct {
	pid   int
	state string
	reads bool // see SurvivesError.MayChange
}

// SurvivesError is an ErrSurvives that identifies the surviving process.
type SurvivesError struct {
	// Adapter is the adapter's name.
	Adapter string
	// PID is the ID of the adapter's process, or of a descendant.
	PID int
	// State is the kernel's state of the process, such as "uninterruptible sleep in
	// nfs_wait_bit_killable", or "unknown" if the system does not report it.
	State string
	// MayChange means that a pending system call can still have side effects, such as writing a
	// file on an unresponsive share. If it is false, the process is only reading and will never
	// execute another instruction of its own.
	MayChange bool

	again func() error
}

func (e *SurvivesError) Error() string {
	return fmt.Sprintf("adapter %s: process %d %v and is in state %q; if this persists, check what it is blocked on (such as a network file system or a device) or reboot the machine",
		e.Adapter, e.PID, ErrSurvives, e.State)
}

func (e *SurvivesError) Unwrap() error { return ErrSurvives }

// Again kills the process again and waits like [Handler.Kill]. It returns nil once neither the
// process nor any descendant exists.
func (e *SurvivesError) Again() error { return e.again() }

// kill sends SIGKILL to the process and its group, without waiting. A process that has not
// started yet never will.
func (p *process) kill() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.killed {
		p.killed = true
		close(p.killedCh)
	}
	if p.started && !p.reaped {
		p.killFuncs.signal(p.proc)
	}
}

// finish kills the process. It returns nil once neither the process nor any descendant exists,
// or a *SurvivesError after the timeout. It first sends SIGKILL to the process and its group.
// After half the timeout it repeats that and also kills descendants that have left the group. If
// the process exits earlier, the descendants are searched for at that point.
func (p *process) finish(within time.Duration) error {
	p.kill()
	if p.wait(within / 2) {
		return p.checkDescendants()
	}
	p.kill()
	begun := time.Now()
	descendant := p.killFuncs.descendants(p.dir, 0, within/4)
	if p.wait(within/2 - time.Since(begun)) {
		return p.checkDescendants()
	}
	state := stateOf(p.pid())
	if descendant != nil && (state == "" || state == zombie) {
		return p.survives(*descendant)
	}
	alone := descendant == nil || descendant.pid == p.pid()
	return p.survives(survivor{pid: p.pid(), state: state, reads: alone && !mayChange(p.pid())})
}

// checkDescendants rescans for the descendants of an exited process, if one had survived.
func (p *process) checkDescendants() error {
	p.mu.Lock()
	descendant := p.descendant
	p.mu.Unlock()
	if descendant == nil {
		return nil
	}
	if descendant = p.killFuncs.descendants(p.dir, 0, descendantScanTimeout); descendant == nil {
		return nil
	}
	return p.survives(*descendant)
}

func (p *process) survives(s survivor) error {
	if s.state == "" {
		s.state = "unknown"
	}
	return &SurvivesError{Adapter: p.name, PID: s.pid, State: s.state, MayChange: !s.reads,
		again: func() error { return p.finish(KillWithin) }}
}

// awaitEnd waits for the process to exit. It returns a *SurvivesError if the process is killed
// and still exists after the timeout.
func (p *process) awaitEnd(within time.Duration) error {
	select {
	case <-p.exited:
		return p.checkDescendants()
	case <-p.killedCh:
		return p.finish(within)
	}
}
