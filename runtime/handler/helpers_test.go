package handler

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	waiting "github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/internal/filesum"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// testTimeout is how long tests wait for an expected event.
const testTimeout = waiting.Limit

// install links the test binary into a directory under the adapters' names.
func install(t testing.TB, roles ...string) (dir string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir = t.TempDir()
	for _, role := range roles {
		path := filepath.Join(dir, Prefix+role)
		// A hard link would update the change time, which invalidates the cached checksum.
		if err := os.Symlink(self, path); err == nil {
			continue
		}
		data, err := os.ReadFile(self)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, data, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// binary returns an installed role as Scan would.
func binary(t testing.TB, role string) Binary {
	t.Helper()
	path := filepath.Join(install(t, role), Prefix+role)
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	sum, err := filesum.Of(f)
	if err != nil {
		t.Fatal(err)
	}
	return Binary{Name: role, Path: path, SHA256: sum, Version: "1.2.3"}
}

// shortDir returns a directory whose path is short enough for a socket.
func shortDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "fh")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// inbox collects the messages passed to Receive.
type inbox struct {
	ch chan *adapterpb.FromAdapter
}

func (h *inbox) receive(m *adapterpb.FromAdapter) { h.ch <- m }

// state waits for the endpoint state with the given name and returns its text.
func (h *inbox) state(t testing.TB, what string) string {
	t.Helper()
	for {
		m := await(t, h.ch, "state "+what)
		if s := m.GetEndpointState(); s.GetEndpoint() == what {
			return s.GetError().GetText()
		}
	}
}

func await[T any](t testing.TB, ch <-chan T, what string) T {
	t.Helper()
	select {
	case v := <-ch:
		return v
	case <-time.After(testTimeout):
		t.Fatalf("waited %v for %s", testTimeout, what)
		panic("not reached")
	}
}

var eventually = waiting.Until

// logBuffer is a log that tests read.
type logBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

func (l *logBuffer) logger() *slog.Logger {
	return slog.New(slog.NewJSONHandler(l, &slog.HandlerOptions{Level: slog.LevelInfo}))
}

// spec returns a complete Spec with a long lease.
func spec(t testing.TB, role string) (Spec, *inbox, *logBuffer) {
	t.Helper()
	h, l := &inbox{ch: make(chan *adapterpb.FromAdapter, 1<<14)}, &logBuffer{}
	return Spec{
		Binary: binary(t, role), Host: "intake", Node: "node-a",
		RuntimeDir: shortDir(t), Log: l.logger(),
		Lease:   func() bootclock.Time { return bootclock.Now().Add(time.Minute) },
		Receive: h.receive,
	}, h, l
}

// start starts a handler, and checks after the test that none of its processes is left.
func start(t testing.TB, s Spec) *Handler {
	t.Helper()
	h, err := Start(context.Background(), s)
	if err != nil {
		t.Fatalf("start: %v", err)
	}
	t.Cleanup(func() {
		h.Kill()
		await(t, h.Done(), "the end of the handler")
		checkNothingLeft(t, s.RuntimeDir, h.PID())
	})
	return h
}

// mustFail starts a handler and returns the error.
func mustFail(t *testing.T, s Spec) error {
	t.Helper()
	h, err := Start(context.Background(), s)
	if err == nil {
		h.Kill()
		t.Fatal("started, but must not")
	}
	checkNothingLeft(t, s.RuntimeDir, 0)
	return err
}

func checkNothingLeft(t testing.TB, runtimeDir string, pid int) {
	t.Helper()
	// On a busy machine, a handler's last processes and files may disappear a little later.
	eventually(t, "nothing is left behind in "+runtimeDir, func() bool {
		return filepath.WalkDir(runtimeDir, func(path string, _ fs.DirEntry, err error) error {
			if err == nil && path != runtimeDir {
				err = fmt.Errorf("left behind: %s", path)
			}
			return err
		}) == nil
	})
	if pid != 0 && alive(pid) {
		t.Errorf("process %d is left", pid)
	}
}

// freeze stops the process, and returns when all its threads have stopped.
func freeze(t testing.TB, pid int) {
	t.Helper()
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		return // the state is not visible on this system
	}
	eventually(t, "the process stands still", func() bool {
		stats, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
		for _, path := range stats {
			stat, err := os.ReadFile(path)
			_, rest, _ := strings.Cut(string(stat), ") ")
			if err == nil && !strings.HasPrefix(rest, "T") {
				return false
			}
		}
		return len(stats) > 0
	})
}

// alive reports whether the process runs. A zombie does not.
func alive(pid int) bool {
	if errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
		return false
	}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return false
	}
	_, rest, _ := strings.Cut(string(stat), ") ")
	return !strings.HasPrefix(rest, "Z")
}

func poll(t testing.TB, h *Handler, command string) {
	t.Helper()
	m := &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Poll{Poll: &adapterpb.Poll{Location: command}}}
	if err := h.Send(context.Background(), m); err != nil {
		t.Fatalf("poll %s: %v", command, err)
	}
}

func wantText(t testing.TB, got string, parts ...string) {
	t.Helper()
	for _, p := range parts {
		if !strings.Contains(got, p) {
			t.Errorf("got %q, want %q in it", got, p)
		}
	}
}
