//go:build !unix

package adaptercase

import (
	"os"
	"os/exec"
)

func inGroup(*exec.Cmd) {}

func endGroup(p *os.Process) error  { return p.Kill() }
func killGroup(p *os.Process) error { return p.Kill() }
