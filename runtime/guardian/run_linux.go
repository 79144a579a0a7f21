package guardian

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// timerSlack is how late the timers of the runtime and all adapters may fire. While a process is
// busy, Go's scheduler wakes every 20 µs to check on it. Without slack, that took an eighth of
// the CPU time of processes that work in short bursts, as these do.
const timerSlack = 2 * time.Millisecond

// stopNoticeTimeout is how long to keep trying to notify the peers while the guardian is stopping.
const stopNoticeTimeout = time.Second

// guardian is the state of Run. Only Run's goroutine uses it, except for notices.
type guardian struct {
	cfg     Config
	log     *slog.Logger
	ctx     context.Context
	systemd *systemdNotifier

	ended    chan os.Signal // signals that a child may have exited
	signals  chan os.Signal
	stopping bool
	stops    int // number of signals that requested the stop
	deadline *time.Timer

	pace   restartDelay
	peers  []string
	reaped int // reaped descendants of the current runtime, without the runtime itself

	notices sync.WaitGroup
	// noticeCtx is canceled to abandon the pending notices.
	noticeCtx     context.Context
	cancelNotices context.CancelFunc
}

// Run starts the runtime and restarts it whenever it dies. It returns when the runtime exits
// with status 0 or reports an invalid configuration, when this process gets SIGTERM or SIGINT,
// or when ctx is done. The first signal is forwarded; a second one kills all processes. When Run
// returns, no process of the runtime remains. code is the exit status for this process, and err
// reports the guardian's own failures.
//
// Run must be the only thing that the process does, because it handles signals and reaps all
// children, including those that it did not start. See the package comment for its guarantees.
func Run(ctx context.Context, cfg Config) (code int, err error) {
	if err := cfg.orDefault(); err != nil {
		return 0, err
	}
	if cfg.Args == nil {
		cfg.Args = os.Args
	}
	if cfg.Env == nil {
		cfg.Env = os.Environ()
	}
	if cfg.kill == nil {
		cfg.kill = func(pid int) error { return unix.Kill(pid, unix.SIGKILL) }
	}
	if err := checkProc(); err != nil {
		return 0, err
	}
	// See startChild.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return 0, fmt.Errorf("become a subreaper: %w", err)
	}
	relaxTimers()
	g := &guardian{
		cfg: cfg, log: cfg.Log, ctx: ctx,
		ended: make(chan os.Signal, 1), signals: make(chan os.Signal, 8),
		deadline: time.NewTimer(0), pace: restartDelay{longest: cfg.maxRestartDelay},
	}
	<-g.deadline.C
	g.noticeCtx, g.cancelNotices = context.WithCancel(context.WithoutCancel(ctx))
	defer g.cancelNotices()
	defer g.takeSignals()()
	g.systemd = newSystemdNotifier(cfg.Log)
	defer g.systemd.close()
	return g.run()
}

// relaxTimers raises the timer slack of this thread, and of all processes that it starts, to at
// least timerSlack. It is only an optimization, so errors are ignored.
func relaxTimers() {
	if now, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0); err == nil && now < int(timerSlack) {
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(timerSlack), 0, 0, 0)
	}
}

// takeSignals starts receiving signals. The returned function stops that.
func (g *guardian) takeSignals() (end func()) {
	signal.Notify(g.ended, unix.SIGCHLD)
	for _, s := range []os.Signal{unix.SIGTERM, unix.SIGINT, unix.SIGHUP} {
		if !signal.Ignored(s) { // nohup ignores SIGHUP
			signal.Notify(g.signals, s)
		}
	}
	// SIGPIPE must not kill the node if the log's reader exits.
	pipe := make(chan os.Signal, 1)
	signal.Notify(pipe, unix.SIGPIPE)
	return func() {
		signal.Stop(g.ended)
		signal.Stop(g.signals)
		signal.Stop(pipe)
	}
}

func (g *guardian) run() (int, error) {
	defer g.awaitNotices()
	for first := true; ; first = false {
		code, again, uptime, err := g.runOnce()
		if !again || first && err != nil {
			return code, err
		}
		if err != nil {
			g.log.Error("cannot start the runtime", "error", err)
		}
		delay := g.pace.after(uptime)
		g.log.Info("restarting the runtime", "in", delay)
		if !g.pause(delay) {
			return 0, nil
		}
	}
}

// runOnce runs one runtime until its last descendant has exited, and reports whether to start
// another. If again is true, an error means that the runtime could not be started.
func (g *guardian) runOnce() (code int, again bool, uptime time.Duration, err error) {
	if g.ctx.Err() != nil {
		g.stop(nil, unix.SIGTERM)
	}
	if g.stopping {
		return 0, false, 0, nil
	}
	if g.cfg.Starting != nil {
		g.cfg.Starting()
	}
	c, err := startChild(&g.cfg)
	if err != nil {
		return 0, true, 0, err
	}
	g.reaped = 0
	g.log.Debug("runtime started", "pid", c.pid)
	g.watch(c)
	uptime = time.Since(c.begun)
	if err := g.cleanUp(c); err != nil {
		return 1, false, uptime, err
	}
	again = !g.stopping && !c.final()
	if again {
		g.systemd.status(c.outcome() + "; restarting")
	}
	return c.code(), again, uptime, nil
}

// watch monitors the child until it exits or must be killed.
func (g *guardian) watch(c *child) {
	check := time.NewTicker(g.cfg.HangAfter / ticksToHang)
	defer check.Stop()
	reports, done := c.reports, g.ctx.Done()
	for !c.ended && c.killed == "" {
		select {
		case <-g.ended:
			g.reap(c)
		case r, ok := <-reports:
			if !ok {
				reports = nil // the child is about to exit; if not, the hang detector will notice
				continue
			}
			g.handleReport(c, r)
		case s := <-g.signals:
			g.handleSignal(c, s)
		case <-done:
			done = nil
			g.stop(c, unix.SIGTERM)
		case <-g.deadline.C:
			c.killed = fmt.Sprintf("it did not stop within %v", g.cfg.StopLimit)
		case <-check.C:
			if c.hang.check() {
				c.killed = fmt.Sprintf("it hung (no heartbeat for %v)", g.cfg.HangAfter)
			}
		}
	}
}

// handleReport handles a report from the child.
func (g *guardian) handleReport(c *child, r report) {
	if !c.attached {
		c.attached = true
		for _, s := range c.early {
			c.forward(s)
		}
	}
	if r.Beat {
		c.hang.beat()
		g.systemd.feed(time.Now())
	}
	if r.Ready && !g.stopping {
		g.systemd.ready()
	}
	if r.HasPeers {
		g.peers = r.Peers
	}
	c.refused = c.refused || r.Refused
}

// handleSignal handles a signal sent to the guardian. c is nil if no runtime is running.
func (g *guardian) handleSignal(c *child, s os.Signal) {
	sig, ok := s.(syscall.Signal)
	if !ok {
		return
	}
	if sig == unix.SIGHUP {
		if c != nil {
			c.forward(sig)
		}
		return
	}
	g.stops++
	if g.stops > 1 && c != nil {
		c.killed = "a second signal forced the shutdown"
		return
	}
	g.stop(c, sig)
}

// stop starts the guardian's shutdown. Only the first call has an effect.
func (g *guardian) stop(c *child, s unix.Signal) {
	if g.stopping {
		return
	}
	g.stopping = true
	g.deadline.Reset(g.cfg.StopLimit)
	g.systemd.stopping()
	if c != nil {
		c.forward(s)
	}
}

// cleanUp kills the child's remaining processes and notifies the peers of its death. If it
// returns an error, a process remains and no notice was sent.
func (g *guardian) cleanUp(c *child) error {
	begun := time.Now()
	var e Notification
	if g.cfg.Prepare != nil {
		e = g.cfg.Prepare(g.peers)
	}
	err := g.killDescendants(c)
	if err == nil {
		if g.cfg.Exited != nil {
			g.cfg.Exited(c.pid)
		}
		g.sendNotice(e, Notice{Node: g.cfg.Node, Proof: c.secret, Reason: c.outcome()}, begun, level(c))
	} else if e != nil {
		ended, cancel := context.WithCancel(g.noticeCtx)
		cancel()
		_ = e.Deliver(ended, Notice{Node: g.cfg.Node})
	}
	// Handle the child's last reports. The link's other end is closed, unless a process is
	// left.
	_ = c.conn.SetReadDeadline(time.Now().Add(linkTimeout))
	for r := range c.reports {
		g.handleReport(c, r)
	}
	_ = c.conn.Close()
	if err != nil {
		return fmt.Errorf("%s, but some of its processes remain: %w", c.outcome(), err)
	}
	g.log.Log(g.noticeCtx, level(c), c.outcome(), "uptime", time.Since(c.begun).Round(time.Millisecond), "descendants", g.reaped)
	return nil
}

func level(c *child) slog.Level {
	if c.killed == "" && c.status.Exited() && c.status.ExitStatus() == 0 {
		return slog.LevelInfo
	}
	return slog.LevelWarn
}

// sendNotice delivers the notice in the background. A failure is logged at the same level as the
// exit itself, because a runtime that shut down cleanly has already released its lease.
func (g *guardian) sendNotice(e Notification, n Notice, death time.Time, failed slog.Level) {
	if e == nil {
		return
	}
	ctx, cancel := context.WithTimeout(g.noticeCtx, g.cfg.NoticeLimit)
	g.notices.Go(func() {
		defer cancel()
		err := e.Deliver(ctx, n)
		switch {
		case errors.Is(err, errNoPeers):
			g.log.Debug("no other node to notify of the runtime's exit", "reason", err)
		case err != nil:
			g.log.Log(ctx, failed, "no other node accepted the death notice; unless the lease was released, failover waits for it to expire", "error", err)
		default:
			g.log.Info("notified other nodes that all runtime processes have exited", "after", time.Since(death))
		}
	})
}

// pause waits before the next start. It returns false if the guardian is stopping.
func (g *guardian) pause(d time.Duration) bool {
	feed := time.NewTicker(g.cfg.HangAfter / ticksToHang)
	defer feed.Stop()
	over := time.NewTimer(d)
	defer over.Stop()
	done := g.ctx.Done()
	for !g.stopping {
		select {
		case <-over.C:
			return true
		case <-feed.C:
			g.systemd.feed(time.Now()) // keep systemd's watchdog from firing during the backoff
		case <-g.ended:
			g.reap(nil)
		case s := <-g.signals:
			g.handleSignal(nil, s)
		case <-done:
			done = nil
			g.stop(nil, unix.SIGTERM)
		}
	}
	return false
}

// awaitNotices waits a short time for pending notices.
func (g *guardian) awaitNotices() {
	done := make(chan struct{})
	go func() { // ends after cancelNotices at the latest
		g.notices.Wait()
		close(done)
	}()
	limit := time.NewTimer(stopNoticeTimeout)
	defer limit.Stop()
	select {
	case <-done:
	case <-limit.C:
	case <-g.signals:
	}
	g.cancelNotices()
	<-done
}
