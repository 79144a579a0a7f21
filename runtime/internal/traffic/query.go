package traffic

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

var _ api.TrafficReader = (*Store)(nil)

// visit calls f for every series that belongs to the deployment. f receives the current name of
// a location, of a port, or of both for a pair.
func (s *Store) visit(names Names, f func(location, port string, k key, one *series)) {
	s.visitAll(func(k key, one *series) {
		location, port := names.location(k.record), names.Ports[k.port]
		if (location == "") == (k.record == "") && (port == "") == (k.port == "") {
			f(location, port, k, one)
		}
	})
}

// visitAll calls f for every series, including those of removed endpoints.
func (s *Store) visitAll(f func(k key, one *series)) {
	s.flush()
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, one := range s.series {
		f(id.key, one)
	}
}

// LocationTraffic implements api.TrafficReader.
func (s *Store) LocationTraffic(_ context.Context, name, period string) (*api.Traffic, error) {
	names := s.cfg.Names()
	if !names.Locations[name] {
		return nil, api.NotFound("no receive location %q in the deployment", name)
	}
	return s.traffic(names, name, "", period)
}

// PortTraffic implements api.TrafficReader.
func (s *Store) PortTraffic(_ context.Context, name, period string) (*api.Traffic, error) {
	names := s.cfg.Names()
	if name == "" || names.Ports[name] != name {
		return nil, api.NotFound("no send port %q in the deployment", name)
	}
	return s.traffic(names, "", name, period)
}

func (s *Store) traffic(names Names, location, port, period string) (*api.Traffic, error) {
	i := slices.IndexFunc(resolutions[:], func(r resolution) bool { return r.period == period })
	if i < 0 {
		return nil, api.BadRequest("unknown period %q; use one of %s", period, strings.Join(api.TrafficPeriods, ", "))
	}
	r, now := resolutions[i], time.Now()
	sums := make([]counts, r.steps)
	s.visit(names, func(l, p string, k key, one *series) {
		if l == location && p == port {
			one.each(k, i, now, func(step uint64, c *counts) { sums[step].add(*c) })
		}
	})
	start, step := int64(r.first(now)*r.seconds), int64(r.seconds) // both fit
	t := &api.Traffic{Period: period, Start: time.Unix(start, 0).UTC(), StepMS: step * 1000}
	for _, c := range sums {
		t.Points = append(t.Points, api.TrafficPoint{
			Messages: c.messages, Bytes: c.bytes, Failures: c.failures, Finished: c.latencies,
			LatencyMS: float64(c.latencySum/max(c.latencies, 1)) / 1000, MaxLatencyMS: float64(c.latencyMax) / 1000,
		})
	}
	return t, nil
}

// TrafficSummary implements api.TrafficReader.
func (s *Store) TrafficSummary(context.Context) (*api.TrafficSummary, error) {
	summary := &api.TrafficSummary{Locations: map[string]api.RecentTraffic{}, Ports: map[string]api.RecentTraffic{}, Links: []api.TrafficLink{}}
	now, pairs := time.Now(), map[[2]string]float64{}
	s.visit(s.cfg.Names(), func(location, port string, k key, one *series) {
		switch {
		case k.isPair():
			one.each(k, hour, now, func(step uint64, c *counts) {
				pairs[[2]string{location, port}] += shareOfRate(c.messages, step == 0, now)
			})
		case location != "":
			addRecent(summary.Locations, location, k, one, now)
		default:
			addRecent(summary.Ports, port, k, one, now)
		}
	})
	for _, pair := range slices.SortedFunc(maps.Keys(pairs), func(a, b [2]string) int {
		return cmp.Or(strings.Compare(a[0], b[0]), strings.Compare(a[1], b[1]))
	}) {
		summary.Links = append(summary.Links, api.TrafficLink{Location: pair[0], Port: pair[1], PerMinute: pairs[pair]})
	}
	return summary, nil
}

const hoursPerDay = 24

// addRecent adds one series to an endpoint's summary.
func addRecent(all map[string]api.RecentTraffic, name string, k key, one *series, now time.Time) {
	recent := all[name]
	one.each(k, day, now, func(_ uint64, c *counts) { recent.Day += c.messages })
	if recent.Day == 0 {
		return
	}
	if recent.Hour == nil {
		recent.Hour = make([]uint64, resolutions[hour].steps)
		recent.Hours = make([]uint64, hoursPerDay)
	}
	one.each(k, day, now, func(step uint64, c *counts) { recent.Hours[step*hoursPerDay/resolutions[day].steps] += c.messages })
	one.each(k, hour, now, func(step uint64, c *counts) { recent.Hour[step] += c.messages })
	recent.PerMinute = 0
	for i, n := range recent.Hour[len(recent.Hour)-rateSteps:] {
		recent.PerMinute += shareOfRate(n, i == 0, now)
	}
	all[name] = recent
}

// shareOfRate returns how much one minute's messages add to the average rate. The oldest minute fades
// out as the current one passes, so the rate never rises without a new message.
func shareOfRate(messages uint64, oldest bool, now time.Time) float64 {
	share := float64(messages) / (rateSteps - 1)
	if oldest {
		share *= 1 - float64(now.Unix()%60)/60
	}
	return share
}

// Totals returns the number of messages of each deployed location and port since counting began.
func (s *Store) Totals() (received, sent map[string]uint64) {
	received, sent = map[string]uint64{}, map[string]uint64{}
	s.visit(s.cfg.Names(), func(location, port string, k key, one *series) {
		switch {
		case k.isPair():
		case location != "":
			received[location] += one.total
		default:
			sent[port] += one.total
		}
	})
	return received, sent
}

// Latest returns when each deployed location last picked up a message, and each port last delivered one,
// if that is known.
func (s *Store) Latest() (received, sent map[string]time.Time) {
	received, sent = map[string]time.Time{}, map[string]time.Time{}
	s.visit(s.cfg.Names(), func(location, port string, k key, one *series) {
		last, name := received, location
		if location == "" {
			last, name = sent, port
		}
		if at := time.Unix(int64(one.latest), 0).UTC(); !k.isPair() && one.latest > 0 && at.After(last[name]) {
			last[name] = at
		}
	})
	return received, sent
}
