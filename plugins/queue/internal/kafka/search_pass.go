package kafka

import (
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// newestRecords covers a port's messages in flight. A search reads these first, however slow the
	// line is, because that is where messages in doubt usually are.
	newestRecords, minNewestPerPartition = 256, 16
	// maxSearchTime limits how long searches keep trying to read the newest records.
	maxSearchTime = 5 * time.Minute
	// maxFindingsAge limits how long findings are reused.
	maxFindingsAge = 2 * maxSearchTime
	// maxFindings limits the IDs that a search remembers.
	maxFindings = 20_000
)

// errUnfinished makes the runtime probe again. Answering Unknown instead would duplicate a stored message.
var errUnfinished = errors.New("the broker has not sent the newest records yet; the next attempt continues from here")

// findings are the records that a search has read. If it runs out of time, the searches that follow
// start from them, because they would only fill the line with the same records.
type findings struct {
	started time.Time
	places  map[string]string // by message ID
	// newest has the offsets at which the newest records begin, and next those of the first unread ones.
	newest, next map[int32]int64
	// isUnfinished: time ran out before the end of the newest records. skipsOlder: it ran out after that.
	isUnfinished, skipsOlder bool
}

func newFindings() findings {
	return findings{started: time.Now(), places: map[string]string{}, newest: map[int32]int64{}, next: map[int32]int64{}}
}

func (f *findings) isReusable() bool {
	return (f.isUnfinished || f.skipsOlder) && time.Since(f.started) < maxFindingsAge && len(f.places) < maxFindings
}

// read calls found with the topic's messages since the given time, until it returns false. whole
// means that none is missing. The caller holds s.token.
func (s *Search) read(ctx context.Context, since time.Time, found func(id, place string) (more bool)) (whole bool, _ error) {
	if !s.seen.isReusable() {
		s.seen = newFindings()
	}
	whole, err := s.resume(ctx, since, found)
	if ctx.Err() != nil && tookTooLong(err) {
		s.seen.isUnfinished = true
		if time.Since(s.seen.started) < maxSearchTime {
			return false, errUnfinished
		}
	}
	if !s.seen.isReusable() {
		s.seen = findings{}
	}
	return whole, err
}

// resume is read, starting from s.seen.
func (s *Search) resume(ctx context.Context, since time.Time, found func(id, place string) bool) (whole bool, _ error) {
	for id, place := range s.seen.places {
		if !found(id, place) {
			return false, nil
		}
	}
	limited, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	from, ends, whole, err := s.broker.bounds(limited, s.topic, since)
	if err != nil {
		return false, err
	}
	s.seen.addPartitions(from, ends)
	visit := s.seen.visitor(found)
	more, err := s.broker.readBetween(ctx, s.topic, s.seen.next, ends, visit)
	if !more || s.seen.skipsOlder {
		return false, err
	}
	more, err = s.broker.readBetween(limited, s.topic, from, s.seen.startOfNewest(ends), visit)
	if errors.Is(limited.Err(), context.DeadlineExceeded) && err != nil {
		s.seen.skipsOlder = true
		return false, nil
	}
	return whole && more, err
}

// addPartitions decides where the newest records begin, in the partitions that no search has read yet.
func (f *findings) addPartitions(from, ends map[int32]int64) {
	for n, end := range ends {
		if _, known := f.newest[n]; !known {
			f.newest[n] = max(from[n], end-int64(max(newestRecords/len(ends), minNewestPerPartition)))
			f.next[n] = f.newest[n]
		}
	}
}

// startOfNewest returns where the newest records begin, in the partitions of ends.
func (f *findings) startOfNewest(ends map[int32]int64) map[int32]int64 {
	starts := maps.Clone(f.newest)
	maps.DeleteFunc(starts, func(n int32, _ int64) bool { return ends[n] == 0 })
	return starts
}

func (f *findings) visitor(found func(id, place string) bool) func(*kgo.Record) bool {
	return func(r *kgo.Record) bool {
		f.next[r.Partition] = max(f.next[r.Partition], r.Offset+1)
		for _, h := range r.Headers {
			if h.Key != headerID {
				continue
			}
			id, _, _ := strings.Cut(string(h.Value), "/") // strip the record number of a split message
			place := describeRecord(r)
			if len(f.places) < maxFindings {
				f.places[id] = place
			}
			if !found(id, place) {
				return false
			}
		}
		return true
	}
}
