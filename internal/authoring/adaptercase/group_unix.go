//go:build unix

package adaptercase

import (
	"os"
	"os/exec"
	"syscall"
)

// inGroup puts a command in its own process group, so that its children are stopped with it.
func inGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return killGroup(cmd.Process) }
}

func endGroup(p *os.Process) error  { return syscall.Kill(-p.Pid, syscall.SIGTERM) }
func killGroup(p *os.Process) error { return syscall.Kill(-p.Pid, syscall.SIGKILL) }
