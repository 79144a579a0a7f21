package tracking

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/datadir"
)

// retention holds the limits that the writer applies at its next flush.
type retention struct {
	maxBytes int64
	maxAge   time.Duration
}

// SetRetention changes [Config.MaxBytes] and [Config.MaxAge]. It does not block: entries beyond
// the new limits are deleted in the background.
func (s *Store) SetRetention(maxBytes int64, maxAge time.Duration) error {
	cfg, err := Config{Dir: s.cfg.Dir, MaxBytes: maxBytes, MaxAge: maxAge}.withDefaults()
	if err != nil {
		return err
	}
	s.retention.Store(&retention{cfg.MaxBytes, cfg.MaxAge})
	notify(s.buf.full)
	return nil
}

// SetContentMaxAge changes [Config.ContentMaxAge]. Like [Store.SetRetention], it does not block.
func (s *Store) SetContentMaxAge(age time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cfg.ContentMaxAge = age
	notify(s.buf.full)
}

// contentAgeLocked returns the retention period of content.
func (s *Store) contentAgeLocked() time.Duration {
	if s.cfg.ContentMaxAge > 0 {
		return min(s.cfg.ContentMaxAge, s.cfg.MaxAge)
	}
	return s.cfg.MaxAge
}

// applyRetention applies the limits from SetRetention, if there are new ones.
func (w *writer) applyRetention() {
	r := w.retention.Swap(nil)
	if r == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cfg.MaxBytes = r.maxBytes
	w.cfg.MaxAge = r.maxAge
}

// applyDiskBudget sets the size that the history may have for now. A shortage only stops its growth,
// because one large message in transit must not erase it.
func (w *writer) applyDiskBudget() {
	w.mu.Lock()
	defer w.mu.Unlock()
	used := w.stepBytesLocked() + w.content.bytes()
	w.peakBytes = max(w.peakBytes, min(used, w.maxBytes))
	writing := w.content.originals.writing + w.content.outputs.writing
	limit := w.cfg.Disk.Limit(datadir.History, used+writing, w.cfg.MaxBytes)
	w.maxBytes = min(max(limit, w.peakBytes, LeastMaxBytes), w.cfg.MaxBytes)
	w.segmentBytes = segmentBytesFor(w.maxBytes)
	w.content.budget = min(max(w.maxBytes/2, w.content.bytes()), w.cfg.MaxBytes/2)
	w.evictContentLocked()
}

func (s *Store) maxAge() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cfg.MaxAge
}

func segmentBytesFor(maxBytes int64) int64 {
	return min(max(maxBytes/segmentShare, minSegmentBytes), maxSegmentBytes)
}
