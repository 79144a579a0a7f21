package main

import (
	"bytes"
	"compress/flate"
	"context"
	"encoding/gob"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"github.com/fairlead-io/fairlead/internal/contract/checkpoint"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	saveInterval = time.Second
	saveTimeout  = 10 * time.Second
)

// mdnStore keeps delayed MDNs, and the alerts about lost ones, in the location's checkpoint. They thus
// survive a deployment, a restart and a failover.
type mdnStore struct {
	write  func(context.Context, []byte) error
	alerts *alerts

	saving  *semaphore.Weighted
	pace    *rate.Limiter
	changed atomic.Bool
	loaded  atomic.Bool

	mu   sync.Mutex
	mdns []*outgoingMDN
}

// checkpointHead starts a checkpoint. It is followed by as many of the MDNs as fit.
type checkpointHead struct {
	MDNs   int
	Alerts map[alertKey]alert
}

func newMDNStore(write func(context.Context, []byte) error, a *alerts) *mdnStore {
	return &mdnStore{write: write, alerts: a, saving: semaphore.NewWeighted(1), pace: rate.NewLimiter(rate.Every(saveInterval), 1)}
}

func (s *mdnStore) add(m *outgoingMDN) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.mdns, m) {
		s.mdns = append(s.mdns, m)
		s.changed.Store(true)
	}
}

func (s *mdnStore) remove(m *outgoingMDN) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.Index(s.mdns, m); i >= 0 {
		s.mdns = slices.Delete(s.mdns, i, i+1)
		s.changed.Store(true)
	}
}

// save commits all earlier changes, or raises an alert. Concurrent calls share a write.
func (s *mdnStore) save(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()
	if s.saving.Acquire(ctx, 1) != nil {
		return // the call that is stuck raises the alert
	}
	defer s.saving.Release(1)
	if !s.changed.Load() {
		return
	}
	_ = s.pace.Wait(ctx) // the write fails too if ctx has ended
	s.changed.Store(false)
	key := alertKey{Kind: unsavedMDN}
	if err := s.write(ctx, s.encode()); err != nil {
		s.changed.Store(true)
		s.alerts.raise(key, time.Hour, fmt.Sprintf("cannot save the pending MDNs, so a restart or deployment would lose them: %v", err))
		return
	}
	s.alerts.clear(key)
}

// saveAlerts is save for a new alert that must last.
func (s *mdnStore) saveAlerts(ctx context.Context) {
	s.changed.Store(true)
	s.save(ctx)
}

// encode ignores errors, because it writes plain types to memory.
func (s *mdnStore) encode() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	var data bytes.Buffer
	if len(s.mdns) == 0 {
		data.WriteString(checkpoint.CachePrefix) // a deployment may drop it
	}
	compressor, _ := flate.NewWriter(&data, flate.DefaultCompression) // every MDN has the same certificate
	encoder := gob.NewEncoder(compressor)
	_ = encoder.Encode(checkpointHead{len(s.mdns), s.alerts.lasting()})
	for _, m := range s.mdns {
		if data.Len() < sdk.MaxCheckpoint {
			_ = encoder.Encode(m)
		}
	}
	_ = compressor.Close()
	return data.Next(sdk.MaxCheckpoint)
}

// restore adds the MDNs of a checkpoint, and returns them. It raises an alert if some are missing.
func (s *mdnStore) restore(data []byte) (all []*outgoingMDN) {
	if len(data) == 0 {
		return nil
	}
	data = bytes.TrimPrefix(data, []byte(checkpoint.CachePrefix))
	decoder := gob.NewDecoder(flate.NewReader(bytes.NewReader(data)))
	var head checkpointHead
	if err := decoder.Decode(&head); err != nil {
		s.alerts.log.Warn("ignoring an unreadable checkpoint", "error", err)
		return nil
	}
	s.alerts.restore(head.Alerts)
	for range head.MDNs {
		m := new(outgoingMDN)
		if decoder.Decode(m) != nil {
			const format = "%d pending MDNs were lost, because there were too many to save; " +
				"find the messages without a sender_receipt in fairlead message export, and ask the partner to resend them"
			s.alerts.raise(alertKey{Kind: lostMDN}, alertLifetime, fmt.Sprintf(format, head.MDNs-len(all)))
			break
		}
		s.add(m)
		all = append(all, m)
	}
	return all
}
