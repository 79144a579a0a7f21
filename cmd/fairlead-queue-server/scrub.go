package main

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const (
	// scrubInterval is the pause between two passes over the store.
	scrubInterval = 2 * time.Second
	// scrubRate limits the reads of a pass, in bytes per second.
	scrubRate = 4 << 20
)

// scrubber keeps verifying the local replicas. The node stops a server that reports damage.
type scrubber struct {
	ns     *server.Server
	store  natsstore.Dir
	skips  *skipDetector
	log    *slog.Logger
	damage atomic.Pointer[[]natsstore.Damage]
	// lostAtStart counts the messages that NATS missed when it opened each stream. After a crash,
	// those include messages that were deleted by subject. Read only.
	lostAtStart map[string]int
	cancel      context.CancelFunc
	tasks       sync.WaitGroup
}

func startScrubber(k *janitor) (*scrubber, error) {
	ctx, cancel := context.WithCancel(context.Background())
	s := &scrubber{ns: k.ns, store: natsstore.Dir(k.settings.Dir), skips: k.skips, log: k.log, lostAtStart: map[string]int{}, cancel: cancel}
	for name, stream := range s.streams() {
		if stream.Config.Metadata[protocol.QueueKindKey] != protocol.QueueKind {
			s.lostAtStart[name] = lost(stream.State)
		}
	}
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
	if account, err := s.ns.JszAccount(&server.JSzOptions{Account: server.DEFAULT_GLOBAL_ACCOUNT, Streams: true, Config: true}); err == nil {
		for _, stream := range account.Streams {
			all[stream.Name] = stream
		}
	}
	return all
}

// verify records the damage that consecutive scans of a stream find. One scan can collide with a write.
func (s *scrubber) verify(ctx context.Context, name string) {
	var damage []natsstore.Damage
	for range 2 {
		stream, ok := s.streams()[name]
		if !ok || s.damage.Load() != nil {
			return
		}
		if damage = s.scan(ctx, stream, func(int) {}); len(damage) == 0 {
			return
		}
	}
	_ = s.skips.check(ctx) // blame needs the current positions, and covers an unconfirmed skip
	for _, one := range damage {
		s.skips.blame(one)
	}
	s.damage.Store(&damage)
}

// scan compares a stream's files with its state, which must be from before the call.
func (s *scrubber) scan(ctx context.Context, stream server.StreamDetail, pace func(int)) []natsstore.Damage {
	dir, before := s.store.StreamDir(stream.Name), stream.State
	scan, err := s.store.ScanBlocks(ctx, dir, pace)
	if err != nil {
		s.log.Debug("cannot verify a queue", "queue", stream.Name, "error", err)
		return nil
	}
	if len(scan.Damage) > 0 {
		return scan.Damage
	}
	incomplete := lost(before) > s.lostAtStart[stream.Name]
	if scan.Messages < before.Msgs {
		after := s.streams()[stream.Name].State
		incomplete = incomplete || after.Msgs == before.Msgs && after.LastSeq == before.LastSeq
	}
	if incomplete {
		return []natsstore.Damage{s.store.DamageAt(dir, "lacks messages")}
	}
	return nil
}

// lost returns the number of messages that NATS has itself found to be missing.
func lost(state server.StreamState) int {
	if state.Lost == nil {
		return 0
	}
	return len(state.Lost.Msgs)
}
