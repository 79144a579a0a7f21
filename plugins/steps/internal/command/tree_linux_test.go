package command

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func leaveGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

func awaitPID(t *testing.T, file string) (pid int) {
	t.Helper()
	await.Until(t, "the program has started a process", func() bool {
		data, _ := os.ReadFile(file)
		_, err := fmt.Sscan(string(data), &pid)
		return err == nil && bytes.HasSuffix(data, []byte("\n"))
	})
	return pid
}

func awaitExit(t *testing.T, pid int) {
	t.Helper()
	await.Until(t, fmt.Sprintf("process %d has exited", pid), func() bool {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		return err != nil || bytes.Contains(stat, []byte(") Z "))
	})
}

func TestCancellationKillsDescendants(t *testing.T) {
	t.Parallel()
	child, daemon := filepath.Join(t.TempDir(), "pid"), filepath.Join(t.TempDir(), "pid")
	s := mustOpen(t, configure(t, nil, "child "+child, "daemon "+daemon, "hang"))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan error, 1)
	go func() {
		_, err := s.Run(ctx, order)
		done <- err
	}()
	childPID, daemonPID := awaitPID(t, child), awaitPID(t, daemon)
	cancel()
	if err := await.Receive(t, "the call to return", done); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want a cancellation", err)
	}
	awaitExit(t, childPID)
	awaitExit(t, daemonPID)
}

func TestChildrenEndWithTheRun(t *testing.T) {
	t.Parallel()
	child := filepath.Join(t.TempDir(), "pid")
	_, err := mustOpen(t, configure(t, nil, "cat", "child "+child)).Run(t.Context(), order)
	must(t, err)
	awaitExit(t, awaitPID(t, child))
}

// No node cleans up here, as when the node has died first.
func TestDescendantsEndWhenThePluginIsKilled(t *testing.T) {
	t.Parallel()
	child := filepath.Join(t.TempDir(), "pid")
	plugin := exec.CommandContext(t.Context(), filepath.Join(commandDir(t), "program"), "do", "plugin "+child)
	must(t, plugin.Start())
	pid := awaitPID(t, child)
	awaitTied(t, plugin.Process.Pid)
	must(t, plugin.Process.Kill())
	plugin.Wait()
	awaitExit(t, pid)
}

// awaitTied waits until the plugin has set O_ASYNC on both ends of its pipe.
func awaitTied(t *testing.T, pid int) {
	t.Helper()
	await.Until(t, "the plugin has tied the program's group to itself", func() bool {
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fdinfo/*", pid))
		async := 0
		for _, file := range files {
			var position, flags int
			info, _ := os.ReadFile(file)
			if fmt.Sscanf(string(info), "pos: %d\nflags: %o", &position, &flags); flags&syscall.O_ASYNC != 0 {
				async++
			}
		}
		return async == 2
	})
}
