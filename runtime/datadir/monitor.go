package datadir

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"
)

const (
	checkEvery = 2 * time.Second
	stampEvery = 30 * time.Second
)

// Health is the result of the latest check of a data directory.
type Health struct {
	// Free and Total are in bytes; Total is 0 if they are unknown.
	Free, Total uint64
	// WriteError is the error of the latest test write. It reveals what free space does not: a
	// quota, exhausted inodes, or a read-only file system.
	WriteError error
	// Copy is set if the ledger's directory has been replaced by a copy.
	Copy *Copy
}

// Monitor checks a data directory in the background, so that status requests and metrics never wait
// for its disk.
type Monitor struct {
	dir    string
	log    *slog.Logger
	health atomic.Pointer[Health]
	stop   context.CancelFunc
	done   chan struct{}
}

// StartMonitor checks the ledger's directory once, and then regularly until Close.
func StartMonitor(ledgerDir string, log *slog.Logger) *Monitor {
	ctx, stop := context.WithCancel(context.Background())
	m := &Monitor{dir: ledgerDir, log: log, stop: stop, done: make(chan struct{})}
	m.health.Store(&Health{Copy: findCopy(m.stampPath(), time.Now())})
	m.check(true)
	go m.run(ctx)
	return m
}

// Health returns the result of the latest check.
func (m *Monitor) Health() Health { return *m.health.Load() }

// Close stops the monitor.
func (m *Monitor) Close(ctx context.Context) error {
	m.stop()
	select {
	case <-m.done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for disk I/O in %s: %w", m.dir, ctx.Err())
	}
}

func (m *Monitor) stampPath() string { return filepath.Join(m.dir, stampName) }

func (m *Monitor) run(ctx context.Context) {
	defer close(m.done)
	tick := time.NewTicker(checkEvery)
	defer tick.Stop()
	for stamped := time.Now(); ; {
		select {
		case <-ctx.Done():
			m.check(true)
			return
		case now := <-tick.C:
			due := now.Sub(stamped) >= stampEvery || m.Health().WriteError != nil
			if m.check(due); due {
				stamped = now
			}
		}
	}
}

// check measures free space. With write it also renews the stamp, which doubles as the test write.
func (m *Monitor) check(write bool) {
	h := m.Health()
	h.Free, h.Total, _ = Space(m.dir)
	if write {
		err := writeStamp(m.stampPath(), time.Now(), h.Copy)
		if err != nil && h.WriteError == nil {
			m.log.Error("cannot write to the data directory", "error", err)
		}
		h.WriteError = err
	}
	m.health.Store(&h)
}
