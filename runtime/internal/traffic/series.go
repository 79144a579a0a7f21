package traffic

import (
	"cmp"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// resolution divides a period into steps. The last kept steps are stored.
type resolution struct {
	period               string
	seconds, steps, kept uint64
}

// Indexes in resolutions.
const (
	hour = iota
	day
	month
)

// rateSteps is the number of minutes, including the current one, that a rate is averaged over.
const rateSteps = 6

var (
	resolutions = [...]resolution{
		hour:  {apitypes.PeriodHour, 60, 60, 62},
		day:   {apitypes.PeriodDay, 15 * 60, 96, 200}, // all of yesterday, in any time zone
		month: {apitypes.PeriodMonth, 6 * 60 * 60, 120, 120},
	}
	// Pairs far outnumber endpoints, and only their current rate is shown.
	pairResolutions = [...]resolution{hour: {seconds: 60, steps: rateSteps, kept: rateSteps}}
)

func resolutionsOf(k key) []resolution {
	if k.isPair() {
		return pairResolutions[:]
	}
	return resolutions[:]
}

// slot returns the number of steps from 1970 to t.
func (r resolution) slot(t time.Time) uint64 { return unsigned(t.Unix()) / r.seconds }

// first returns the oldest slot of the period that ends now.
func (r resolution) first(now time.Time) uint64 { return max(r.slot(now)+1, r.steps) - r.steps }

// oldest returns the first slot that is stored.
func (r resolution) oldest(now time.Time) uint64 { return max(r.slot(now)+1, r.kept) - r.kept }

// retains reports whether a slot is worth storing. It allows for a writer whose clock is ahead.
func (r resolution) retains(slot uint64, now time.Time) bool {
	return slot >= r.oldest(now) && slot <= r.slot(now)+r.steps
}

// counts only ever grow. Latencies are in microseconds.
type counts struct {
	messages, bytes, failures         uint64
	latencies, latencySum, latencyMax uint64
	// failed counts the failures that are messages, and waiting is the largest backlog.
	failed, waiting uint64
}

func (c *counts) add(o counts) {
	c.messages += o.messages
	c.bytes += o.bytes
	c.failures += o.failures
	c.latencies += o.latencies
	c.latencySum += o.latencySum
	c.latencyMax = max(c.latencyMax, o.latencyMax)
	c.failed += o.failed
	c.waiting = max(c.waiting, o.waiting)
}

// merge combines two copies of one bucket, and reports whether c has changed.
func (c *counts) merge(o counts) bool {
	before := *c
	*c = counts{
		max(c.messages, o.messages), max(c.bytes, o.bytes), max(c.failures, o.failures),
		max(c.latencies, o.latencies), max(c.latencySum, o.latencySum), max(c.latencyMax, o.latencyMax),
		max(c.failed, o.failed), max(c.waiting, o.waiting),
	}
	return *c != before
}

type bucket struct {
	counts
	slot    uint64
	changed uint64 // the store's sequence number
}

// series is one writer's counts for one key.
type series struct {
	total   uint64
	latest  uint64 // Unix time of the latest message
	changed uint64
	// buckets has only the steps with traffic, oldest first.
	buckets [len(resolutions)][]bucket
}

// bucket finds or adds a bucket. The pointer is valid until the next call.
func (s *series) bucket(resolution int, slot uint64) *bucket {
	list := &s.buckets[resolution]
	i, found := slices.BinarySearchFunc(*list, slot, func(b bucket, slot uint64) int { return cmp.Compare(b.slot, slot) })
	if !found {
		*list = slices.Insert(*list, i, bucket{slot: slot})
	}
	return &(*list)[i]
}

// each calls visit for the buckets of the period that ends now, with their positions in it.
func (s *series) each(k key, resolution int, now time.Time, visit func(step uint64, c *counts)) {
	r := resolutionsOf(k)[resolution]
	s.within(resolution, r.first(now), r.steps, visit)
}

// within is like each, for a number of steps from the slot first.
func (s *series) within(resolution int, first, steps uint64, visit func(step uint64, c *counts)) {
	list := s.buckets[resolution]
	for i := range list {
		if b := &list[i]; b.slot >= first && b.slot < first+steps {
			visit(b.slot-first, &b.counts)
		}
	}
}

// expire drops old buckets, and reports whether any are left.
func (s *series) expire(k key, now time.Time) (left bool) {
	for i, r := range resolutionsOf(k) {
		s.buckets[i] = slices.DeleteFunc(s.buckets[i], func(b bucket) bool { return !r.retains(b.slot, now) })
		if len(s.buckets[i]) == 0 {
			s.buckets[i] = nil
		} else {
			left = true
		}
	}
	return left
}
