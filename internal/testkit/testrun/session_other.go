//go:build !linux

package main

import "os/exec"

// runInSession only runs the test binary, because sessions do not affect scheduling here.
func runInSession(cmd *exec.Cmd) error { return cmd.Run() }
