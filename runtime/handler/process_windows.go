package handler

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

func executable(fs.FileInfo) bool { return true }

// killedStatus is the status of a process that killGroup has killed.
const killedStatus = "exit status 1"

// systemEnv lists the variables that adapters inherit in addition to inheritedEnv. Winsock does not
// start without SystemRoot. The others locate programs, temporary files and the user's profile.
var systemEnv = []string{
	"SystemRoot", "SystemDrive", "windir", "ComSpec", "PATHEXT", "TEMP", "TMP", "ProgramData", "ProgramFiles", "ProgramFiles(x86)",
	"USERPROFILE", "APPDATA", "LOCALAPPDATA", "USERNAME", "USERDOMAIN", "COMPUTERNAME", "PROCESSOR_ARCHITECTURE", "PSModulePath",
}

func isNotExecutable(err error) bool {
	return errors.Is(err, windows.ERROR_BAD_EXE_FORMAT) || errors.Is(err, windows.ERROR_EXE_MACHINE_TYPE_MISMATCH)
}

// writableByOthers is false, because the mode does not reflect a file's permissions on Windows.
func writableByOthers(fs.FileInfo) bool { return false }

// sysProcAttr gives adapters a lower priority than the node, which renews the lease that the
// adapters need. In their own group they do not get the console's Ctrl+C, so the node can drain them.
// They start suspended; see contain.
func sysProcAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{
		CreationFlags: windows.BELOW_NORMAL_PRIORITY_CLASS | windows.CREATE_NEW_PROCESS_GROUP | windows.CREATE_SUSPENDED,
	}
}

// lowerPriority does nothing: sysProcAttr has set the priority.
func lowerPriority(*os.Process) {}

// killGroup kills the process; killDescendants kills the rest of its job.
func killGroup(p *os.Process) { _ = p.Kill() }

// socketPair is not supported: on Windows processes inherit only their standard streams.
func socketPair() (own, other *os.File, err error) { return nil, nil, errors.ErrUnsupported }
