package servers

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/disks"
)

// MoveToDisk restarts the server with its data on a new disk of the given kind.
func (s *Server) MoveToDisk(t testing.TB, kind string) *disks.Disk {
	t.Helper()
	s.Stop(t)
	s.disk = disks.New(t, kind, s.Data)
	s.Restart(t)
	return s.disk
}

// CutPower kills the server with its sessions, and discards what it has not synced. It needs
// [Server.MoveToDisk], and leaves the server stopped.
func (s *Server) CutPower(t testing.TB) {
	t.Helper()
	pid, err := os.ReadFile(filepath.Join(s.Dir, "pid"))
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range stopTree(strings.TrimSpace(string(pid))) { // sessions leave the server's process group
		_ = p.Kill()
		_ = p.Release()
	}
	s.Kill(t)
	s.disk.Cut(t)
}

// stopTree suspends a process and its descendants, so that they start no others, and returns them.
func stopTree(pid string) []*os.Process {
	id, err := strconv.Atoi(pid)
	if err != nil {
		return nil
	}
	p, err := os.FindProcess(id)
	if err != nil || p.Signal(syscall.SIGSTOP) != nil {
		return nil // it has exited
	}
	all := []*os.Process{p}
	lists, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			all = append(all, stopTree(child)...)
		}
	}
	return all
}
