//go:build !linux

package cluster

import "os/exec"

// startTied starts the command. Only Linux can kill it automatically when this process exits.
func startTied(cmd *exec.Cmd) error { return cmd.Start() }
