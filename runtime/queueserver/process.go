package queueserver

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"sync"
	"time"
)

// maxLine is the maximum length of a report or log line from the program.
const maxLine = 1 << 20

// process is the running program.
type process struct {
	cmd   *exec.Cmd
	stdin io.WriteCloser
	log   *slog.Logger
	// reports is closed when the program has exited.
	reports chan Report
	readers sync.WaitGroup
	stopped chan struct{} // closed by stop; later reports are discarded
	ended   chan struct{}
	err     error // valid once ended is closed

	mu   sync.Mutex
	last string // last error that the program logged
}

// start runs the program. The program exits when its standard input closes, so it cannot outlive
// this process.
func start(path string, settings Settings, log *slog.Logger) (*process, error) {
	cmd := exec.Command(path)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")}
	cmd.SysProcAttr = sysProcAttr()
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	stderr, err := cmd.StderrPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &process{cmd: cmd, stdin: stdin, log: log, reports: make(chan Report), stopped: make(chan struct{}), ended: make(chan struct{})}
	p.readers.Go(func() { p.read(stdout) })
	p.readers.Go(func() { p.relay(stderr) })
	go func() { // returns when the program exits or stop kills it
		p.readers.Wait()
		p.err = cmd.Wait()
		close(p.ended)
		close(p.reports)
	}()
	if err := p.send(settings); err != nil {
		p.stop(0)
		return nil, err
	}
	return p, nil
}

// send writes settings to the program.
func (p *process) send(s Settings) error {
	data, err := json.Marshal(s)
	if err != nil {
		return err
	}
	if _, err := p.stdin.Write(append(data, '\n')); err != nil {
		return p.exitError()
	}
	return nil
}

// read receives the program's reports.
func (p *process) read(out io.Reader) {
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		var r Report
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			continue
		}
		select {
		case p.reports <- r:
		case <-p.stopped:
		}
	}
	_, _ = io.Copy(io.Discard, out) // keep draining after an overlong line
}

// relay copies the program's log to the node's log.
func (p *process) relay(out io.Reader) {
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, maxLine)
	wasPlain := false
	for lines.Scan() {
		var l struct {
			Level slog.Level
			Msg   string
		}
		plain := json.Unmarshal(lines.Bytes(), &l) != nil // for example, panic output
		if plain {
			l.Level, l.Msg = slog.LevelError, lines.Text()
		}
		p.log.Log(context.Background(), l.Level, l.Msg)
		inStackTrace := plain && wasPlain // the first line has the cause
		wasPlain = plain
		if l.Level >= slog.LevelError && !inStackTrace {
			p.mu.Lock()
			p.last = l.Msg
			p.mu.Unlock()
		}
	}
	_, _ = io.Copy(io.Discard, out)
}

// exitError waits up to stopTimeout for the program to exit, and returns the reason.
func (p *process) exitError() error {
	select {
	case <-p.ended:
	case <-time.After(stopTimeout):
		return errors.New("the queue server stopped reading its settings")
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.last != "":
		return errors.New(p.last)
	case p.err != nil:
		return fmt.Errorf("the queue server exited: %w", p.err)
	}
	return errors.New("the queue server exited")
}

// stop shuts the program down, and kills it if that takes longer than within.
func (p *process) stop(within time.Duration) (exited bool) {
	close(p.stopped)
	_ = p.stdin.Close()
	limit := time.NewTimer(within)
	defer limit.Stop()
	select {
	case <-p.ended:
		return true
	case <-limit.C:
	}
	_ = p.cmd.Process.Kill()
	select {
	case <-p.ended:
		return true
	case <-time.After(stopTimeout): // stuck in the kernel
		p.log.Error("queue server did not exit after being killed", "pid", p.cmd.Process.Pid)
		return false
	}
}
