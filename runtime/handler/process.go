package handler

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/plugincert"
)

// pipesGrace is how long the pipes of an exited process stay open for its remaining output. A
// descendant that still holds them must not delay the runtime.
const pipesGrace = 200 * time.Millisecond

// maxStrayLines is the number of other lines that a process may print before its handshake.
const maxStrayLines = 100

// handshakeLine matches the first five fields of a handshake, of any version.
var handshakeLine = regexp.MustCompile(`^\s*\d+\|\d+\|\w+\|.*\|`)

// process is one plugin process with its group and pipes. It is started at most once.
type process struct {
	name, path, sha256 string
	copyPath           string
	env                []string
	dir                string
	inherit            []*os.File
	log                *slog.Logger
	killFuncs          killFuncs

	// handshake has the handshake line, completed with the certificate if that was announced
	// before it. firstStray is the first other line before it. Both are valid once handshakeCh is
	// closed: at the handshake, after too many other lines, or at the end of standard output.
	handshake   string
	firstStray  string
	handshakeCh chan struct{}
	last        *tail

	// exited is closed once the process has been reaped and the search for its descendants has
	// finished. drained is closed once all its output has also been read.
	exited, drained chan struct{}
	// killedCh is closed by the first kill.
	killedCh chan struct{}
	// descendant is a descendant that survived SIGKILL, if any. It is set before exited is closed.
	descendant *survivor

	mu      sync.Mutex
	proc    *os.Process
	state   *os.ProcessState
	started bool
	killed  bool
	reaped  bool
}

func newProcess(s launchSpec, dir string) *process {
	p := &process{
		name: s.name, path: s.path, copyPath: s.copyPath, sha256: s.sha256,
		dir: dir, inherit: s.inherit, log: s.log, killFuncs: s.killFuncs,
		handshakeCh: make(chan struct{}),
		last:        &tail{},
		exited:      make(chan struct{}),
		drained:     make(chan struct{}),
		killedCh:    make(chan struct{}),
	}
	if p.killFuncs.signal == nil {
		p.killFuncs = killFuncs{signal: killGroup, descendants: killDescendants}
	}
	return p
}

// pipes has both ends of the process's standard streams.
type pipes struct {
	inR, inW, outR, outW, errR, errW *os.File
}

func newPipes() (p *pipes, err error) {
	p = &pipes{}
	defer func() {
		if err != nil {
			p.closeChild()
			p.closeOwn()
		}
	}()
	if p.inR, p.inW, err = os.Pipe(); err != nil {
		return p, err
	}
	if p.outR, p.outW, err = os.Pipe(); err != nil {
		return p, err
	}
	p.errR, p.errW, err = os.Pipe()
	return p, err
}

func (p *pipes) closeChild() { closeAll(p.inR, p.outW, p.errW) }
func (p *pipes) closeOwn()   { closeAll(p.inW, p.outR, p.errR) }

func closeAll(files ...*os.File) {
	for _, f := range files {
		if f != nil {
			f.Close()
		}
	}
}

// start verifies the file and starts the process on a dedicated thread, because the kernel ties
// the process's lifetime to the thread that started it, not to the runtime.
func (p *process) start() error {
	file, err := openVerified(p.name, p.path, p.copyPath, p.sha256)
	if err != nil {
		return err
	}
	defer file.Close()
	pp, err := newPipes()
	if err != nil {
		return fmt.Errorf("adapter %s: create pipes: %w", p.name, err)
	}
	forked := make(chan error, 1)
	go p.run(file, pp, forked)
	err = <-forked
	pp.closeChild()
	if err != nil {
		pp.closeOwn()
		return err
	}
	go p.drain(pp)
	return nil
}

// run starts the process, waits for it to exit, kills its group and other descendants, and reaps
// it.
func (p *process) run(file *os.File, pp *pipes, forked chan<- error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := p.fork(file, pp); err != nil {
		forked <- err
		return
	}
	// Do not send this earlier: start closes file as soon as it receives it.
	forked <- nil
	state := awaitExit(p.proc)

	// On Linux the process is still a zombie here, so its PID cannot have been reused: the
	// signal reaches its own group or none.
	p.killFuncs.signal(p.proc)
	descendant := p.killFuncs.descendants(p.dir, p.proc.Pid, descendantScanTimeout)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.descendant = descendant
	if state == nil {
		state, _ = p.proc.Wait()
	}
	p.state, p.reaped = state, true
	close(p.exited)
}

func (p *process) fork(file *os.File, pp *pipes) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.killed {
		return fmt.Errorf("adapter %s: start canceled", p.name)
	}
	files := []*os.File{pp.inR, pp.outW, pp.errW}
	if runtime.GOOS != "windows" { // which passes only the standard streams
		files = append(files, p.inherit...)
	}
	path, files := execPath(p.path, p.dir, file, files)
	proc, err := os.StartProcess(path, []string{p.path}, &os.ProcAttr{
		Dir: "/", Env: p.env, Files: files, Sys: sysProcAttr(),
	})
	if err != nil {
		return p.explainFork(file, err)
	}
	if err := contain(proc, p.dir); err != nil {
		_ = proc.Kill() // it has not run yet
		_ = proc.Release()
		return fmt.Errorf("adapter %s: start %s: %w", p.name, p.path, err)
	}
	p.proc, p.started = proc, true
	lowerPriority(proc)
	return nil
}

// lowerPriority lowers the priority a second time, after the start: a thread that was just
// being created may have missed the first call.
func (p *process) lowerPriority() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.reaped && p.proc != nil {
		lowerPriority(p.proc)
	}
}

func (p *process) explainFork(file *os.File, err error) error {
	var pe *os.PathError
	if errors.As(err, &pe) {
		err = pe.Err // its path is that of the open descriptor, not of the file
	}
	if isNotExecutable(err) {
		return reasonf(ErrNotPlugin, "adapter %s: %s is not an executable for %s/%s; install a build for this platform",
			p.name, p.path, runtime.GOOS, runtime.GOARCH)
	}
	// The file is open, so it is not the one that is missing.
	if interpreter := interpreterOf(file); interpreter != "" && errors.Is(err, os.ErrNotExist) {
		return reasonf(err, "adapter %s: %s needs the interpreter %q, which does not exist on this machine; install it, or rebuild the adapter for another interpreter",
			p.name, p.path, interpreter)
	}
	return fmt.Errorf("adapter %s: start %s: %w", p.name, p.path, err)
}

// shebang matches the first line of a script. As in the kernel, a carriage return is part of the path.
var shebang = regexp.MustCompile(`^#![ \t]*([^ \t\n]+)`)

// interpreterOf returns the program that runs a script, or "" if the file is not a script.
func interpreterOf(file io.ReaderAt) string {
	head := make([]byte, 512)
	n, _ := file.ReadAt(head, 0) // the file may be shorter
	match := shebang.FindSubmatch(head[:n])
	if match == nil {
		return ""
	}
	return string(match[1])
}

// drain reads the process's output until all ends of the pipes are closed, or shortly after
// the process has ended.
func (p *process) drain(pp *pipes) {
	var readers sync.WaitGroup
	readers.Go(func() { p.readStdout(pp.outR) })
	readers.Go(func() { p.readStderr(pp.errR) })
	done := make(chan struct{})
	go func() {
		readers.Wait()
		close(done)
	}()
	<-p.exited
	grace := time.NewTimer(pipesGrace)
	defer grace.Stop()
	select {
	case <-done:
	case <-grace.C:
	}
	pp.closeOwn()
	<-done
	close(p.drained)
}

// readStdout finds the handshake and logs all other lines. Some may precede it, because libraries
// print when they are loaded.
func (p *process) readStdout(r io.Reader) {
	waiting := true
	stopWaiting := sync.OnceFunc(func() {
		waiting = false
		close(p.handshakeCh)
	})
	defer stopWaiting()
	announced := ""
	strays := 0
	eachLine(r, func(line []byte, cut bool) {
		cert, isCert := strings.CutPrefix(string(line), plugincert.AnnouncePrefix)
		switch {
		case !waiting:
			logLine(p.log, line, cut, "stdout")
		case isCert && announced == "":
			announced = cert
		case handshakeLine.Match(line):
			p.handshake = string(line) + announced // the certificate is the last field
			stopWaiting()
		default:
			logLine(p.log, line, cut, "stdout")
			if strays == 0 {
				p.firstStray = printable(line)
			}
			if strays++; strays > maxStrayLines {
				stopWaiting()
			}
		}
	})
}

func (p *process) readStderr(r io.Reader) {
	eachLine(r, func(line []byte, cut bool) {
		p.last.add(line)
		logLine(p.log, line, cut, "stderr")
	})
}

// wait reports whether the process was reaped within d. A process that was never started
// counts as reaped.
func (p *process) wait(d time.Duration) bool {
	p.mu.Lock()
	started := p.started
	p.mu.Unlock()
	if !started {
		return true
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-p.exited:
		return true
	case <-t.C:
		return false
	}
}

func (p *process) pid() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.proc == nil {
		return 0
	}
	return p.proc.Pid
}

// killedByUs reports whether the process was terminated by kill rather than exiting on its own.
func (p *process) killedByUs() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.killed && p.state != nil && p.state.String() == killedStatus
}

// exitError describes how the process exited. It returns nil if the process never ran or is
// still running.
func (p *process) exitError(atStart bool) *ExitError {
	p.mu.Lock()
	reaped, state := p.reaped, p.state
	p.mu.Unlock()
	if !reaped {
		return nil
	}
	<-p.drained // bounded by pipesGrace after the exit
	status, code := "unknown", -1
	if state != nil {
		status, code = state.String(), state.ExitCode()
	}
	return &ExitError{Adapter: p.name, PID: p.pid(), Status: status, Code: code, AtStart: atStart, Output: p.last.lines()}
}
