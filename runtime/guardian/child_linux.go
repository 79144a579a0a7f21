package guardian

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// child is one runtime process. It counts as alive until its last descendant has exited.
type child struct {
	pid    int
	begun  time.Time
	secret []byte
	conn   net.Conn
	// reports receives the messages of the link, and is closed when the link ends.
	reports chan report

	attached bool
	// early holds the signals that arrived before the runtime installed its handlers.
	early []unix.Signal
	hang  hangDetector
	// hungUp means that SIGHUP was forwarded.
	hungUp bool
	// refused means that the runtime reported an invalid configuration.
	refused bool
	// killed is why the guardian killed the runtime, if it did.
	killed string
	ended  bool
	status unix.WaitStatus
}

// startChild starts the runtime. It must be called on the thread that Run has locked, because
// the kernel ties the child's lifetime to the thread that started it, not to the process.
func startChild(cfg *Config) (c *child, err error) {
	c = &child{secret: make([]byte, 32), reports: make(chan report)}
	if _, err := rand.Read(c.secret); err != nil {
		return nil, fmt.Errorf("generate secret: %w", err)
	}
	ours, theirs, err := pair()
	if err != nil {
		return nil, fmt.Errorf("create link to the runtime: %w", err)
	}
	defer theirs.Close()
	defer func() {
		if err != nil {
			err = errors.Join(err, ours.Close())
		}
	}()
	certifier := sha256.Sum256(c.secret)
	if err := transmit(ours, handshake{Certifier: certifier[:]}); err != nil {
		return nil, fmt.Errorf("send handshake to the runtime: %w", err)
	}
	path := cfg.Path
	if path == "" {
		if path, err = executable(); err != nil {
			return nil, err
		}
	}
	c.begun = time.Now()
	c.pid, err = syscall.ForkExec(path, cfg.Args, &syscall.ProcAttr{
		Env:   environment(cfg.Env),
		Files: []uintptr{0, 1, 2, theirs.Fd()},
		Sys: &syscall.SysProcAttr{
			Pdeathsig: syscall.SIGKILL,
			// Use a separate process group. Otherwise the runtime would get terminal signals
			// twice: directly, and forwarded by the guardian.
			Setpgid: true,
		},
	})
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", path, err)
	}
	c.conn = ours
	go c.listen() // ends with the link; cleanUp waits for it
	return c, nil
}

// pair creates a socket pair that preserves message boundaries.
func pair() (ours net.Conn, theirs *os.File, err error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, err
	}
	end := os.NewFile(uintptr(fds[0]), "link")
	theirs = os.NewFile(uintptr(fds[1]), "link of the runtime")
	defer end.Close() // FileConn duplicates it
	if ours, err = net.FileConn(end); err != nil {
		return nil, nil, errors.Join(err, theirs.Close())
	}
	return ours, theirs, nil
}

// executable returns the path of the running program. If the file has since been replaced, it
// returns /proc/self/exe, so that the guardian and the runtime run the same version.
func executable() (string, error) {
	const self = "/proc/self/exe"
	running, err := os.Stat(self)
	if err != nil {
		return "", fmt.Errorf("locate the running executable: %w", err)
	}
	path, err := os.Readlink(self)
	if err != nil {
		return "", fmt.Errorf("locate the running executable: %w", err)
	}
	if found, err := os.Stat(path); err == nil && os.SameFile(running, found) {
		return path, nil // ps shows the readable path
	}
	return self, nil
}

// ownVariables are not passed on to the runtime: only the guardian talks to systemd.
var ownVariables = []string{LinkEnv, "NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"}

func environment(base []string) []string {
	env := slices.DeleteFunc(slices.Clone(base), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return slices.Contains(ownVariables, name)
	})
	return append(env, LinkEnv+"=3")
}

// listen reads reports from the link until it ends.
func (c *child) listen() {
	defer close(c.reports)
	for {
		var r report
		if err := receive(c.conn, &r); err != nil {
			return
		}
		c.reports <- r
	}
}

// forward forwards a signal, deferring it until the runtime has installed its handlers.
func (c *child) forward(s unix.Signal) {
	c.hungUp = c.hungUp || s == unix.SIGHUP
	switch {
	case c.ended:
	case c.attached:
		_ = unix.Kill(c.pid, s) // the child is not reaped, so its PID cannot have been reused
	default:
		c.early = append(c.early, s)
	}
}

// outcome describes how the runtime exited.
func (c *child) outcome() string {
	var text string
	switch {
	case !c.ended:
		text = "runtime has not exited"
	case c.status.Exited():
		text = fmt.Sprintf("runtime exited with status %d", c.status.ExitStatus())
	case c.status.Signaled():
		text = fmt.Sprintf("runtime was terminated by signal %d (%s)", int(c.status.Signal()), c.status.Signal())
	default:
		text = fmt.Sprintf("runtime exited with wait status %#x", uint32(c.status))
	}
	if c.killed != "" {
		text += ": " + c.killed
	}
	return text
}

// final reports whether the runtime should not be restarted, because it exited on request or a
// new one would fail in the same way.
func (c *child) final() bool {
	switch {
	case c.refused:
		return true
	case c.status.Signaled():
		// The terminal is gone, and the runtime does not handle SIGHUP.
		return c.hungUp && c.status.Signal() == unix.SIGHUP
	}
	return c.status.ExitStatus() == 0
}

// code returns the guardian's exit status after this child.
func (c *child) code() int {
	switch {
	case c.status.Signaled():
		return 128 + int(c.status.Signal())
	case c.status.ExitStatus() == exitBadConfig && !c.refused:
		return 1 // a panic has the same status
	}
	return c.status.ExitStatus()
}

// exitBadConfig is the exit status for an invalid configuration. A panic has the same status.
const exitBadConfig = 2
