package dependencies

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/windows"

	"github.com/fairlead-io/fairlead/internal/lib/jobobject"
)

// isMounted reports whether path is a drive, a share or a volume's mount folder. It blocks if the
// file system hangs.
func isMounted(path string) (bool, error) {
	path = strings.TrimSuffix(path, `\`)
	name, err := windows.UTF16PtrFromString(path + `\`)
	if err != nil {
		return false, err
	}
	var available, total, free uint64
	if err := windows.GetDiskFreeSpaceEx(name, &available, &total, &free); err != nil {
		return false, errors.New(err.Error()) // a brief network failure also matches fs.ErrNotExist
	}
	var volume [windows.MAX_PATH]uint16
	return path == filepath.VolumeName(path) || windows.GetVolumeNameForVolumeMountPoint(name, &volume[0], windows.MAX_PATH) == nil, nil
}

// runTree runs a program and then terminates its descendants.
func runTree(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_SUSPENDED}
	if err := cmd.Start(); err != nil {
		return err
	}
	job, err := jobobject.Start(cmd.Process.Pid)
	if err != nil {
		_ = cmd.Process.Kill() // it has not run yet
		_ = cmd.Wait()
		return err
	}
	defer job.Close()
	return cmd.Wait()
}

func mountIDs(string) string { return "" }
