package traffic

import (
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	// bucketWidth and outcomesWidth are the numbers of values per bucket in the lists of a TrafficSeries.
	bucketWidth, outcomesWidth = 8, 2
	// batchSeries keeps a batch far below gRPC's message size limit.
	batchSeries = 50
)

// changes returns everything that changed after a sequence number, and the current number. It
// returns no batches if nothing has changed.
func (s *Store) changes(after uint64) (batches []*peerpb.TrafficBatch, sequence uint64) {
	s.flush()
	s.mu.Lock()
	defer s.mu.Unlock()
	if after >= s.sequence {
		return nil, s.sequence
	}
	var changed []*peerpb.TrafficSeries
	for id, one := range s.series {
		if one.changed > after {
			changed = append(changed, one.encode(id, after))
		}
	}
	next := &peerpb.TrafficCursor{Process: s.process, Sequence: s.sequence}
	for some := range slices.Chunk(changed, batchSeries) {
		batches = append(batches, &peerpb.TrafficBatch{Series: some, Next: next, Writer: s.writer})
	}
	return batches, s.sequence
}

func (s *series) encode(id seriesID, after uint64) *peerpb.TrafficSeries {
	out := &peerpb.TrafficSeries{Writer: id.writer, Record: id.record, Port: id.port, Total: s.total, Latest: s.latest}
	for i, r := range resolutionsOf(id.key) {
		for _, b := range s.buckets[i] {
			if b.changed > after {
				out.Buckets = append(out.Buckets, r.seconds, b.slot, b.messages, b.bytes, b.failures, b.latencies, b.latencySum, b.latencyMax)
				out.Outcomes = append(out.Outcomes, b.failed, b.waiting)
			}
		}
	}
	return out
}

// merge adds a batch from a peer or from the file. That includes this node's own series, of which
// a peer may have a newer copy after a crash.
func (s *Store) merge(batch *peerpb.TrafficBatch) {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	sequence := s.sequence + 1
	for _, in := range batch.GetSeries() {
		k := key{in.GetRecord(), in.GetPort()}
		if one := s.seriesLocked(seriesID{k, in.GetWriter()}); one != nil && one.merge(k, in, sequence, now) {
			one.changed, s.sequence = sequence, sequence
		}
	}
}

// merge reports whether the series has changed. It skips resolutions that it does not know.
func (s *series) merge(k key, in *peerpb.TrafficSeries, sequence uint64, now time.Time) (changed bool) {
	if in.GetTotal() > s.total {
		s.total, changed = in.GetTotal(), true
	}
	if in.GetLatest() > s.latest {
		s.latest = in.GetLatest()
		changed = true
	}
	known := resolutionsOf(k)
	outcomes := in.GetOutcomes()
	for v := in.GetBuckets(); len(v) >= bucketWidth; v = v[bucketWidth:] {
		var o [outcomesWidth]uint64
		outcomes = outcomes[copy(o[:], outcomes):]
		i := slices.IndexFunc(known, func(r resolution) bool { return r.seconds == v[0] })
		if i < 0 || !known[i].retains(v[1], now) {
			continue
		}
		if b := s.bucket(i, v[1]); b.merge(counts{v[2], v[3], v[4], v[5], v[6], v[7], o[0], o[1]}) {
			b.changed, changed = sequence, true
			if b.messages > 0 { // earlier versions record only buckets
				s.latest = max(s.latest, b.slot*known[i].seconds)
			}
		}
	}
	return changed
}
