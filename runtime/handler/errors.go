package handler

import (
	"errors"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

var (
	// ErrStopped is returned by [Handler.Err] after Stop or Kill.
	ErrStopped = errors.New("stopped on request")
	// ErrLeaseEnded means that the handler was killed because the lease was about to expire, or
	// that the adapter exited on its own when the lease expired.
	ErrLeaseEnded = errors.New("the node's lease was about to expire")
	// ErrNotAnswering means that the handler was killed because the adapter's main loop did not
	// respond to pings.
	ErrNotAnswering = errors.New("stopped responding")
	// ErrMemory means that the handler was killed because it exceeded Spec.Memory.
	ErrMemory = errors.New("exceeded its host's memory limit")
	// ErrSurvives means that the process or one of its descendants still exists after SIGKILL
	// because it is blocked in the kernel. The error is a *SurvivesError. While the process can
	// still have side effects, the node must not release the group to another node.
	ErrSurvives = errors.New("did not exit after SIGKILL")
	// ErrExited is returned by Send when the process has exited.
	ErrExited = errors.New("handler has exited")
	// ErrNotFound means that there is no binary for an adapter.
	ErrNotFound = errors.New("adapter not found")
	// ErrChecksum means that a binary does not match its pinned checksum.
	ErrChecksum = errors.New("checksum mismatch")
	// ErrStartTimeout means that a plugin did not respond after it was started.
	ErrStartTimeout = errors.New("timed out during startup")
	// ErrNotPlugin means that a file is not an adapter.
	ErrNotPlugin = errors.New("not a fairlead adapter")
	// ErrProtocol means that an adapter uses an unsupported protocol version.
	ErrProtocol = errors.New("unsupported protocol version")
)

// ExitError describes a process that exited on its own.
type ExitError struct {
	// Adapter is the adapter's name.
	Adapter string
	PID     int
	// Status is a description such as "exit status 3" or "signal: killed".
	Status string
	// AtStart is set if the process exited before it was Ready.
	AtStart bool
	// Code is the exit status, or -1 if a signal killed the process.
	Code int
	// Output has the last lines that the process wrote to standard error, or the first lines
	// of a panic. It may be empty.
	Output []string
}

func (e *ExitError) Error() string {
	when := ""
	if e.AtStart {
		when = " during startup"
	}
	text := fmt.Sprintf("adapter %s (pid %d) exited%s: %s", e.Adapter, e.PID, when, e.Status)
	switch e.Code {
	case protocol.ExitLeaseEnded:
		text += " (its lease expired)"
	case protocol.ExitOrphaned:
		text += " (its standard input was closed)"
	}
	if len(e.Output) > 0 {
		text += "; last output: " + strings.Join(e.Output, " | ")
	}
	return text
}

// Killed reports whether the process was killed. On Windows, exit status 1 looks the same.
func (e *ExitError) Killed() bool { return e.Status == killedStatus }

// Is matches ErrLeaseEnded if the adapter exited because the lease expired.
func (e *ExitError) Is(target error) bool {
	return target == ErrLeaseEnded && e.Code == protocol.ExitLeaseEnded
}

// reasonError pairs a message for operators with a sentinel error for callers.
type reasonError struct {
	text string
	is   error
}

func (e *reasonError) Error() string { return e.text }
func (e *reasonError) Unwrap() error { return e.is }

func reasonf(is error, format string, args ...any) error {
	return &reasonError{text: fmt.Sprintf(format, args...), is: is}
}
