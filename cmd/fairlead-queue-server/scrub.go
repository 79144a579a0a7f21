package main

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
)

const (
	// scrubInterval is the pause between two passes over the store.
	scrubInterval = 2 * time.Second
	// scrubRate limits the reads of a pass, in bytes per second.
	scrubRate = 4 << 20
	// confirmDelay is the time that NATS gets to complete a write before a finding is checked again.
	confirmDelay = 2 * time.Second
	// maxScans allows a fault to change once before it is confirmed.
	maxScans = 3
)

// scrubber keeps verifying the local replicas. The node stops a server that reports damage.
type scrubber struct {
	ns     *server.Server
	store  natsstore.Dir
	skips  *skipDetector
	log    *slog.Logger
	damage atomic.Pointer[[]natsstore.Damage]
	cancel context.CancelFunc
	tasks  sync.WaitGroup
}

func startScrubber(k *janitor) (*scrubber, error) {
	ctx, cancel := context.WithCancel(context.Background())
	s := &scrubber{ns: k.ns, store: natsstore.Dir(k.settings.Dir), skips: k.skips, log: k.log, cancel: cancel}
	s.tasks.Go(func() { s.run(ctx) })
	s.tasks.Go(func() {
		for pause.For(ctx, reportInterval) {
			if err := s.skips.check(ctx); err != nil {
				s.log.Debug("cannot check the readers", "error", err)
			}
		}
	})
	_, err := k.user.Subscribe(queuestore.VerifySubject(k.ns.Name()), func(m *nats.Msg) {
		s.verify(ctx, string(m.Data))
		var reply []byte
		if s.damage.Load() != nil {
			reply = []byte("damaged")
		}
		_ = m.Respond(reply) // the caller times out
	})
	return s, err
}

func (s *scrubber) close() {
	s.cancel()
	s.tasks.Wait()
}

func (s *scrubber) run(ctx context.Context) {
	pace := func(bytes int) { pause.For(ctx, time.Duration(bytes)*time.Second/scrubRate) }
	for pause.For(ctx, scrubInterval) {
		for name, stream := range s.streams() {
			s.skips.beginScan(name)
			if len(s.scan(ctx, stream, pace)) > 0 {
				s.verify(ctx, name)
			}
		}
	}
}

func (s *scrubber) streams() map[string]server.StreamDetail {
	all := map[string]server.StreamDetail{}
	if account, err := s.ns.JszAccount(&server.JSzOptions{Account: server.DEFAULT_GLOBAL_ACCOUNT, Streams: true}); err == nil {
		for _, stream := range account.Streams {
			all[stream.Name] = stream
		}
	}
	return all
}

// verify records the damage in a stream. A scan can collide with a write, so a finding counts only
// if the same file has the same fault after confirmDelay.
func (s *scrubber) verify(ctx context.Context, name string) {
	var suspected []natsstore.Damage
	stream, ok := s.streams()[name]
	if !ok {
		return
	}
	for range maxScans {
		found := s.scan(ctx, stream, func(int) {})
		if len(found) == 0 || s.damage.Load() != nil {
			return
		}
		if confirmed := repeated(suspected, found); len(confirmed) > 0 {
			s.condemn(ctx, confirmed)
			return
		}
		suspected = found
		if !pause.For(ctx, confirmDelay) {
			return
		}
	}
}

// repeated returns the findings of the later scan that the earlier one also had.
func repeated(earlier, later []natsstore.Damage) (both []natsstore.Damage) {
	for _, d := range later {
		if slices.ContainsFunc(earlier, func(e natsstore.Damage) bool { return e.File == d.File && e.Problem == d.Problem }) {
			both = append(both, d)
		}
	}
	return both
}

func (s *scrubber) condemn(ctx context.Context, damage []natsstore.Damage) {
	_ = s.skips.check(ctx) // blame needs the current positions, and covers an unconfirmed skip
	for _, one := range damage {
		s.skips.blame(one)
	}
	s.damage.Store(&damage)
}

// scan compares a stream's files with its state, which must be from before the call.
func (s *scrubber) scan(ctx context.Context, stream server.StreamDetail, pace func(int)) []natsstore.Damage {
	dir := s.store.StreamDir(stream.Name)
	scan, err := s.store.ScanBlocks(ctx, dir, pace)
	if err != nil {
		s.log.Debug("cannot verify a queue", "queue", stream.Name, "error", err)
		return nil
	}
	if len(scan.Damage) > 0 {
		return scan.Damage
	}
	// Each message up to last is either in the files or deleted.
	last := max(stream.State.LastSeq, scan.Highest)
	if scan.Messages+deleted(stream.State) >= last {
		return nil
	}
	now := s.streams()[stream.Name].State
	if scan.Messages+deleted(now) >= last || now.LastSeq < last { // deleted or reset during the scan
		return nil
	}
	return []natsstore.Damage{s.store.DamageAt(dir, "lacks messages")}
}

// deleted returns the number of messages that NATS has ever removed from a stream.
func deleted(state server.StreamState) uint64 { return state.LastSeq - state.Msgs }
