package guardian

import (
	"context"
	"errors"
	"log/slog"
	"time"
)

const (
	// DefaultHangAfter is longer than any delay caused by load alone while the guardian itself
	// is running, but much shorter than an operator's response time.
	DefaultHangAfter = 10 * time.Second
	// DefaultNoticeLimit is longer than three leases in the slowest profile. A later notice
	// would be useless.
	DefaultNoticeLimit = 30 * time.Second
	// DefaultStopLimit is longer than a node's default drain timeout.
	DefaultStopLimit = 80 * time.Second

	// sweepLimit is how long descendants may take to exit before an error is logged. Only
	// processes that are blocked in the kernel, or that the guardian lacks permission to kill,
	// take that long.
	sweepLimit = 10 * time.Second
)

// Config configures Run.
type Config struct {
	// Node is the node's name in notices. Required.
	Node string
	// Path is the runtime's executable, Args its command line including the program's name,
	// Env its environment without the guardian's additions. Defaults: those of this process.
	Path string
	Args []string
	Env  []string
	// HangAfter is how long the runtime may go without a heartbeat before it is killed; see
	// [Link.Beat]. Default: DefaultHangAfter.
	HangAfter time.Duration
	// StopLimit is the time from the first signal until all processes are killed. Default:
	// DefaultStopLimit.
	StopLimit time.Duration
	// NoticeLimit is how long to keep trying to notify the peers of one death. Default:
	// DefaultNoticeLimit.
	NoticeLimit time.Duration
	// Prepare is called after the runtime has died and before its descendants are killed. It
	// gets the peer addresses that the runtime last reported, in the same order, and must not
	// block. If it is nil, no notices are sent.
	Prepare func(peers []string) Notification
	// Exited, if not nil, is called with the runtime's PID after all its processes have exited. The
	// notice is sent when it returns, so it must undo what the runtime left on the machine, such as
	// floating addresses.
	Exited func(pid int)
	// Starting, if not nil, is called before each start of the runtime, to reload settings
	// that both processes use. It should take at most milliseconds.
	Starting func()
	// Log receives the guardian's few messages. Nil discards them.
	Log *slog.Logger

	// For tests; zero fields get the defaults.
	sweepLimit, maxRestartDelay time.Duration
	kill                        func(pid int) error
}

func (c *Config) orDefault() error {
	if c.Node == "" {
		return errors.New("guardian: node name is required")
	}
	if c.HangAfter <= 0 {
		c.HangAfter = DefaultHangAfter
	}
	if c.StopLimit <= 0 {
		c.StopLimit = DefaultStopLimit
	}
	if c.NoticeLimit <= 0 {
		c.NoticeLimit = DefaultNoticeLimit
	}
	if c.sweepLimit <= 0 {
		c.sweepLimit = sweepLimit
	}
	if c.maxRestartDelay <= 0 {
		c.maxRestartDelay = maxRestartDelay
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	return nil
}

// Notice tells a peer that a runtime and all its descendants have exited.
type Notice struct {
	Node string
	// Proof is the secret whose SHA-256 the runtime has registered as its certifier.
	Proof []byte
	// Reason describes how the runtime exited.
	Reason string
}

// Notification delivers one death notice to the peers.
type Notification interface {
	// Deliver returns nil once a peer has accepted the notice, or an error if ctx is done first.
	// It is called exactly once, and releases whatever Prepare opened. If there is nothing to
	// deliver, ctx is already done.
	Deliver(ctx context.Context, n Notice) error
}
