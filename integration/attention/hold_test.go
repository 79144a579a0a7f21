//go:build linux

package attention

import (
	"encoding/json"
	"os"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// process waits for the adapter process of a host that runs, and returns its ID.
func (p *place) process(host string) int {
	p.t.Helper()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		var h api.HostStatus
		out, _ := p.order("host", "show", host, "-o", "json")
		if json.Unmarshal([]byte(out), &h) == nil && h.State == "running" && len(h.Handlers) > 0 {
			return h.Handlers[0].PID
		}
	}
	p.t.Fatalf("after a minute host %s does not run", host)
	return 0
}

// The main thread stays with the main goroutine. Go ends every other thread with the goroutine that has
// locked it, but not this one: as the debugger of hold it would never let go.
func init() { runtime.LockOSThread() }

// hold keeps a process from ending when it is killed, until release: like a system call to a
// share that does not answer, a debugger stops its main thread on the way to its end.
func (p *place) hold(pid int) {
	p.t.Helper()
	held, release := make(chan syscall.Errno), make(chan struct{})
	go func() { // ends with release
		// The thread is the debugger. It ends with this function, and the process is free.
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

func (p *place) release() {
	if p.free != nil {
		p.free()
	}
	p.free = nil
}

// arrives waits for a file in a folder.
func (p *place) arrives(folder string) {
	p.t.Helper()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if files, err := os.ReadDir(p.path(folder)); err == nil && len(files) > 0 {
			return
		}
	}
	p.t.Fatalf("after a minute nothing has arrived in %s", folder)
}

// passOnFromAHungShare has another node take a host whose process was reading from a share that
// does not answer, while the first node keeps its lease.
func (p *place) passOnFromAHungShare() {
	p.t.Helper()
	before := p.owner("h")
	p.hold(p.process("h"))
	if out, status := p.order("host", "move", "h"); status != 0 {
		p.t.Fatalf("host move: exit status %d\n%s", status, out)
	}
	p.t.Log(p.await("on " + before + " has not ended"))
	p.process("h")
	if after := p.owner("h"); after == before {
		p.t.Errorf("host h is still on %s", before)
	}
	p.release()
	p.await(nothing)
}

func (p *place) owner(host string) string {
	p.t.Helper()
	var h api.HostStatus
	out, _ := p.order("host", "show", host, "-o", "json")
	if err := json.Unmarshal([]byte(out), &h); err != nil {
		p.t.Fatalf("%v\n%s", err, out)
	}
	return h.Owner
}
