//go:build unix

package dependencies

import (
	"os/exec"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// runTree runs a program and then kills the rest of its process group. It waits for a child that is
// blocked in the kernel, so that later checks add no more of them.
func runTree(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	err := cmd.Wait()
	for n, group := 0, cmd.Process.Pid; syscall.Kill(-group, syscall.SIGKILL) == nil && hasLiveMember(group); n++ {
		time.Sleep(pause.Doubling(5*time.Millisecond, time.Second, n))
	}
	return err
}
