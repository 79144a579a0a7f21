package main

import (
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

// runInSession runs a test binary in a session of its own. With autogroup scheduling, Linux divides
// the CPUs between sessions, so a package with dozens of busy processes cannot starve the others.
func runInSession(cmd *exec.Cmd) error {
	// The terminal's signals do not reach another session.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM)
	defer signal.Stop(signals)

	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	for {
		select {
		case err := <-exited:
			return err
		case s := <-signals:
			_ = syscall.Kill(-cmd.Process.Pid, s.(syscall.Signal)) // the test may just have ended
		}
	}
}
