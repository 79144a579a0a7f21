//go:build !linux

package handler

import "os"

// execPath returns the file's own path, because this platform cannot execute an open descriptor.
func execPath(_, _ string, file *os.File, files []*os.File) (string, []*os.File) {
	return file.Name(), files
}

// awaitExit reaps the process. Other systems cannot wait without reaping, so the PID may be
// reused before the group is killed.
func awaitExit(p *os.Process) *os.ProcessState {
	state, _ := p.Wait()
	return state
}
