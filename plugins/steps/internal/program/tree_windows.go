package program

import (
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/windows"

	"github.com/fairlead-io/fairlead/internal/lib/jobobject"
)

// tree is a program and its descendants, in a job that is nested in the plugin's job. Windows
// terminates them when the plugin ends.
type tree struct{ job *jobobject.Job }

func startTree(cmd *exec.Cmd, _ string) (*tree, error) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_SUSPENDED}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	job, err := jobobject.Start(cmd.Process.Pid)
	if err != nil {
		_ = cmd.Process.Kill() // it has not run yet
		_ = cmd.Wait()
		return nil, err
	}
	return &tree{job}, nil
}

func (t *tree) kill() { t.job.Kill() }

// close kills what is left of the job. It waits briefly, because Windows cannot remove files that
// a process has open.
func (t *tree) close() {
	for deadline := time.Now().Add(time.Second); t.job.Kill() != 0 && time.Now().Before(deadline); {
		time.Sleep(5 * time.Millisecond)
	}
	t.job.Close()
}
