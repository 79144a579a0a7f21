//go:build linux

package attention

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// process waits for a host to run and returns the PID of its adapter process.
func (p *site) process(host string) (pid int) {
	p.t.Helper()
	await.Success(p.t, await.Limit, func() error {
		var h api.HostStatus
		out, _ := p.run("host", "show", host, "-o", "json")
		if json.Unmarshal([]byte(out), &h) != nil || h.State != "running" || len(h.Handlers) == 0 {
			return fmt.Errorf("host %s is not running: %s", host, out)
		}
		pid = h.Handlers[0].PID
		return nil
	})
	return pid
}

// Pin the main goroutine to the main thread. Go terminates any other locked thread when its
// goroutine exits, but not the main thread, so if hold used it as the tracer, it would never
// detach.
func init() { runtime.LockOSThread() }

// hold prevents a killed process from exiting until release is called. It simulates a system
// call blocked on an unresponsive share by using ptrace to stop the main thread during exit.
func (p *site) hold(pid int) {
	p.t.Helper()
	held, release := make(chan syscall.Errno), make(chan struct{})
	go func() { // exits on release
		// This thread is the tracer. It exits with this function, which releases the process.
		runtime.LockOSThread()
		_, _, err := syscall.RawSyscall6(syscall.SYS_PTRACE, unix.PTRACE_SEIZE, uintptr(pid), 0, unix.PTRACE_O_TRACEEXIT, 0, 0)
		held <- err
		<-release
	}()
	if err := <-held; err != 0 {
		p.t.Fatalf("hold process %d: %v", pid, err)
	}
	p.free = func() { close(release) }
	p.t.Cleanup(p.release)
}

func (p *site) release() {
	if p.free != nil {
		p.free()
	}
	p.free = nil
}

// arrives waits for a file in a folder.
func (p *site) arrives(folder string) {
	p.t.Helper()
	await.Until(p.t, "a file arrives in "+folder, func() bool {
		files, err := os.ReadDir(p.path(folder))
		return err == nil && len(files) > 0
	})
}

// failOverFromHungShare moves a host whose process is blocked on an unresponsive share to
// another node, while the first node keeps its lease.
func (p *site) failOverFromHungShare() {
	p.t.Helper()
	before := p.owner("h")
	p.hold(p.process("h"))
	if out, status := p.run("host", "move", "h"); status != 0 {
		p.t.Fatalf("host move: exit status %d\n%s", status, out)
	}
	p.t.Log(p.await("has a stuck process on " + before))
	p.process("h")
	if after := p.owner("h"); after == before {
		p.t.Errorf("host h is still on %s", before)
	}
	p.release()
	p.await(nothing)
}

func (p *site) owner(host string) string {
	p.t.Helper()
	var h api.HostStatus
	out, _ := p.run("host", "show", host, "-o", "json")
	if err := json.Unmarshal([]byte(out), &h); err != nil {
		p.t.Fatalf("%v\n%s", err, out)
	}
	return h.Owner
}
