package traffic

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// SampleBacklog records how many items wait at each location. Any node may call it, because a query
// takes the largest sample of an interval.
func (s *Store) SampleBacklog(locations []api.LocationStatus) {
	var records map[string]string
	for i := range locations {
		l := &locations[i]
		if l.Undelivered <= 0 {
			continue
		}
		if records == nil {
			records = s.cfg.Names().recordsByLocation()
		}
		if record := records[l.Name]; record != "" {
			s.add(key{record: record}, counts{waiting: uint64(l.Undelivered)})
		}
	}
}

// OverviewIn sums the traffic of the locations of some applications, including removed locations.
func (s *Store) OverviewIn(_ context.Context, applications api.ApplicationSet, f apitypes.OverviewFilter) (*apitypes.Overview, error) {
	index, first, steps := stepsFor(f.Since, f.Until, time.Now())
	byLocation := map[string][]counts{}
	names := s.cfg.Names()
	s.visitAll(func(k key, one *series) {
		location := names.lastName(k.record)
		selected := f.Application == "" || location != "" && f.Application == appname.Of(location)
		if k.port != "" || !selected || !applications.Owns(location) {
			return
		}
		if byLocation[location] == nil {
			byLocation[location] = make([]counts, steps)
		}
		sums := byLocation[location]
		one.within(index, first, steps, func(step uint64, c *counts) { sums[step].add(*c) })
	})
	seconds := int64(resolutions[index].seconds)
	o := &apitypes.Overview{Start: time.Unix(int64(first)*seconds, 0).UTC(), StepMS: seconds * 1000, Points: make([]apitypes.OverviewPoint, steps)}
	var all counts
	for _, sums := range byLocation {
		for i, c := range sums {
			p := &o.Points[i]
			p.Received += c.messages
			p.Delivered += c.latencies
			p.Failures += c.failed
			p.Waiting += c.waiting
			o.Total.Waiting = max(o.Total.Waiting, p.Waiting)
			all.add(c)
		}
	}
	o.Total.Received, o.Total.Delivered, o.Total.Failures = all.messages, all.latencies, all.failed
	o.LatencyMS = float64(all.latencySum/max(all.latencies, 1)) / 1000
	return o, nil
}

// stepsFor returns the stored steps that start within a period, at the finest resolution that reaches back
// far enough. A zero since means a day before the end, and a zero until means now.
func stepsFor(since, until, now time.Time) (index int, first, steps uint64) {
	if until.IsZero() || until.After(now) {
		until = now.Add(time.Second)
	}
	if since.IsZero() {
		since = until.Add(-hoursPerDay * time.Hour)
	}
	for index < month && resolutions[index].nextSlot(since) < resolutions[index].oldest(now) {
		index++
	}
	r := resolutions[index]
	first = max(r.nextSlot(since), r.oldest(now))
	return index, first, max(r.nextSlot(until), first) - first
}

// nextSlot returns the first slot that starts at t or later.
func (r resolution) nextSlot(t time.Time) uint64 {
	return (unsigned(t.Unix()) + r.seconds - 1) / r.seconds
}
