package adaptertest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Outcome is the result of a check run outside go test.
type Outcome struct {
	Check string `json:"check"`
	// Problems lists the failures. If it is empty, the check passed, or was skipped for the
	// reason in Skipped.
	Problems []string `json:"problems,omitempty"`
	Skipped  string   `json:"skipped,omitempty"`
	// Gaps lists the parts of the check that could not be made.
	Gaps []string `json:"gaps,omitempty"`
	// Implements lists the SDK interfaces of the endpoint. Only one check of each side sets it.
	Implements []string `json:"implements,omitempty"`
	// Duty and Log are set only on failure. They hold the check's Duty and the last lines of the
	// adapter's log.
	Duty string   `json:"duty,omitempty"`
	Log  []string `json:"log,omitempty"`
}

// logLines is the maximum number of log lines in an Outcome.
const logLines = 20

// Try runs the check outside go test. Canceling ctx stops the check.
func (c Check) Try(ctx context.Context) Outcome {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	t := &checkTB{name: c.Name, ctx: ctx}
	t.runIsolated(func() { c.run(t) })
	interrupted := ctx.Err() != nil // a wait for something that must not happen may have ended early
	cancel()
	for len(t.cleanups) > 0 { // last in, first out; a cleanup may register another
		last := t.cleanups[len(t.cleanups)-1]
		t.cleanups = t.cleanups[:len(t.cleanups)-1]
		t.runIsolated(last)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	o := Outcome{Check: c.Name, Problems: t.problems, Gaps: t.gaps, Implements: t.interfaces}
	if len(o.Problems) == 0 {
		o.Skipped = t.skipped
		if interrupted {
			o.Skipped = "interrupted"
		}
		return o
	}
	o.Duty = c.Duty
	if text := strings.TrimSpace(t.log.String()); text != "" {
		lines := strings.Split(text, "\n")
		o.Log = slices.Clone(lines[max(0, len(lines)-logLines):])
	}
	return o
}

// checkTB implements testing.TB for a check run outside go test.
type checkTB struct {
	testing.TB // nil; checks and fixtures must use only the methods defined below

	name string
	ctx  context.Context

	mu         sync.Mutex
	problems   []string
	skipped    string
	gaps       []string
	interfaces []string
	log        bytes.Buffer
	cleanups   []func()
}

// runIsolated runs f in a separate goroutine, so that FailNow and SkipNow can exit it.
func (t *checkTB) runIsolated(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if p := recover(); p != nil {
				t.Errorf("the check panicked: %v", p)
			}
		}()
		f()
	}()
	<-done
}

func (t *checkTB) Name() string             { return t.name }
func (t *checkTB) Helper()                  {}
func (t *checkTB) Context() context.Context { return t.ctx }

// Output returns the writer for the adapter's log.
func (t *checkTB) Output() io.Writer { return checkLog{t} }

type checkLog struct{ t *checkTB }

func (l checkLog) Write(p []byte) (int, error) {
	l.t.mu.Lock()
	defer l.t.mu.Unlock()
	if l.t.log.Len() > 1<<20 {
		l.t.log.Reset() // only the last lines are shown
	}
	return l.t.log.Write(p)
}

// Log also collects the lines that belong in the check's Outcome.
func (t *checkTB) Log(args ...any) {
	fmt.Fprintln(t.Output(), args...)
	line := fmt.Sprint(args...)
	t.mu.Lock()
	defer t.mu.Unlock()
	if gap, ok := strings.CutPrefix(line, notTested); ok && !slices.Contains(t.gaps, gap) {
		t.gaps = append(t.gaps, gap)
	}
	if list, ok := strings.CutPrefix(line, implements); ok {
		t.interfaces = strings.Split(list, ", ")
	}
}

func (t *checkTB) Logf(format string, args ...any) { t.Log(fmt.Sprintf(format, args...)) }

func (t *checkTB) Error(args ...any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.problems = append(t.problems, strings.TrimSpace(fmt.Sprintln(args...)))
}
func (t *checkTB) Errorf(format string, args ...any) { t.Error(fmt.Sprintf(format, args...)) }

func (t *checkTB) Fatal(args ...any) {
	t.Error(args...)
	runtime.Goexit()
}
func (t *checkTB) Fatalf(format string, args ...any) { t.Fatal(fmt.Sprintf(format, args...)) }

func (t *checkTB) Fail() { t.Error("the check failed") }
func (t *checkTB) FailNow() {
	t.Fail()
	runtime.Goexit()
}

func (t *checkTB) Failed() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.problems) > 0
}

func (t *checkTB) Skip(args ...any) {
	t.mu.Lock()
	t.skipped = cmp.Or(strings.TrimSpace(fmt.Sprintln(args...)), "no reason given")
	t.mu.Unlock()
	runtime.Goexit()
}
func (t *checkTB) Skipf(format string, args ...any) { t.Skip(fmt.Sprintf(format, args...)) }
func (t *checkTB) SkipNow()                         { t.Skip() }

func (t *checkTB) Skipped() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.skipped != ""
}

func (t *checkTB) Cleanup(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.cleanups = append(t.cleanups, f)
}

func (t *checkTB) TempDir() string {
	dir, err := os.MkdirTemp("", "adaptertest")
	if err != nil {
		t.Fatalf("create temporary directory: %v", err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}
