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
	// maxSearchTime limits a whole search, and how long its findings are reused.
	maxSearchTime = 5 * time.Minute
	// maxFindings limits the IDs that a search remembers.
	maxFindings = 20_000
)

// findings are the records that a search has read. If it runs out of time, the searches that follow
// start from them, because they would only fill the line with the same records.
type findings struct {
	places  map[string]string // by message ID
	ends    map[int32]int64
	expires time.Time
}

// read calls found with the topic's messages since the given time, until it returns false. whole
// means that none is missing. The caller holds s.token.
func (s *Search) read(ctx context.Context, since time.Time, found func(id, place string) (more bool)) (whole bool, _ error) {
	started := time.Now()
	ctx, cancel := context.WithTimeout(ctx, maxSearchTime)
	defer cancel()
	limited, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	from, ends, whole, err := s.broker.bounds(limited, s.topic, since)
	if err != nil {
		return false, err
	}
	isRepeat := started.Before(s.cutShort.expires) && len(s.cutShort.places) < maxFindings
	if !isRepeat {
		s.cutShort = findings{}
	}
	seen := findings{places: map[string]string{}, ends: ends, expires: started.Add(maxSearchTime)}
	maps.Copy(seen.places, s.cutShort.places)
	for id, place := range seen.places {
		if !found(id, place) {
			return false, nil
		}
	}
	visit := seen.visitor(found)
	newest := s.cutShort.startOfNewest(from, ends)
	if more, err := s.broker.readBetween(ctx, s.topic, newest, ends, visit); !more {
		return false, err
	}
	if isRepeat {
		s.cutShort.places = seen.places
		maps.Copy(s.cutShort.ends, ends)
		return false, nil
	}
	more, err := s.broker.readBetween(limited, s.topic, from, newest, visit)
	if errors.Is(limited.Err(), context.DeadlineExceeded) && err != nil {
		s.cutShort = seen
		return false, nil
	}
	return whole && more, err
}

// startOfNewest returns the offsets from which a search always reads.
func (f findings) startOfNewest(from, ends map[int32]int64) map[int32]int64 {
	starts := map[int32]int64{}
	for n, end := range ends {
		start, known := f.ends[n]
		if !known {
			start = max(from[n], end-int64(max(newestRecords/len(ends), minNewestPerPartition)))
		}
		starts[n] = start
	}
	return starts
}

func (f findings) visitor(found func(id, place string) bool) func(*kgo.Record) bool {
	return func(r *kgo.Record) bool {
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
