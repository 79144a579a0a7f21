package intake

import (
	"cmp"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
)

// Beyond its minimum, a paced location has at most paceWindow of work and paceBytes of content in flight.
const (
	paceWindow = 2 * time.Second
	paceBytes  = 8 << 20
)

// After smallRun messages in a row of up to smallWeight, steps get widerBy times as many at a time.
// That factor also limits the damage if outputs suddenly become large.
const (
	smallRun    = 256
	smallWeight = 64 << 10
	widerBy     = 4
)

// pace limits the items in flight to the number that were just delivered. At a slow server, more would
// only wait for a connection, where they time out, delay a stop, and are in doubt after a crash.
type pace struct {
	// delivered has the times of the latest deliveries, oldest first, and at most max_in_flight.
	delivered []time.Time
	// bytes and decided are the totals of the shares.
	bytes   int64
	decided int
	// small counts the latest messages that were small, up to smallRun.
	small int
}

// share is what an item in flight takes of the window.
type share struct {
	bytes int64
	// decided means that it has left the window, and waits for its broker's confirmation.
	decided bool
}

func (p *pace) setShare(f *flight, s share) {
	p.bytes += s.bytes - f.share.bytes
	if f.share.decided {
		p.decided--
	}
	if s.decided {
		p.decided++
	}
	f.share = s
}

// enter gives a new job its share. Until its size is known, the minimum number of such jobs fills the
// window, unless recent messages were small.
func (p *pace) enter(cfg *Config, f *flight, job *items.Job) {
	if cfg.MinInFlight == 0 {
		return
	}
	size := job.Item.GetSize()
	job.Paced = true
	job.Unweighed = size < 0 || cfg.MayGrow != nil && cfg.MayGrow()
	if job.Unweighed {
		estimate := paceBytes / int64(cfg.MinInFlight)
		if p.small == smallRun {
			estimate /= widerBy
		}
		size = max(size, estimate)
	}
	p.setShare(f, share{bytes: min(size, paceBytes)})
}

// Weighed replaces the estimate of an item's size.
func (m *Machine) Weighed(key string, bytes int64) {
	m.pace.setShare(m.flights.byKey[key], share{bytes: bytes})
	m.pace.small = min(m.pace.small+1, smallRun)
	if bytes > smallWeight {
		m.Narrow()
	}
}

// Narrow returns to the minimum number of unweighed jobs.
func (m *Machine) Narrow() { m.pace.small = 0 }

// Decided takes an offer out of the window. It still counts toward max_in_flight.
func (m *Machine) Decided(key string) { m.pace.setShare(m.flights.byKey[key], share{decided: true}) }

// inFlightLimit returns how many items may be in flight now, not counting idle ones.
func (m *Machine) inFlightLimit() int {
	limit := m.pace.limit(&m.cfg)
	switch {
	case m.pace.bytes >= paceBytes:
		limit = m.cfg.MinInFlight
	case m.Source.pushed && !m.cfg.FixedOffers: // the offers are paced already
		limit = m.cfg.MaxInFlight
	}
	return min(limit+m.pace.decided, m.cfg.MaxInFlight)
}

// slowInFlight returns the limit for slow deliveries.
func (c *Config) slowInFlight() int { return cmp.Or(c.MinInFlight, c.MaxInFlight) }

func (p *pace) record(cfg *Config) {
	if cfg.MinInFlight == 0 {
		return
	}
	p.delivered = append(p.delivered, cfg.Now())
	if len(p.delivered) > cfg.MaxInFlight {
		p.delivered = p.delivered[1:]
	}
}

// limit returns how many items the recent deliveries allow.
func (p *pace) limit(cfg *Config) int {
	if cfg.MinInFlight == 0 {
		return cfg.MaxInFlight
	}
	now := cfg.Now()
	for len(p.delivered) > 0 && now.Sub(p.delivered[0]) > paceWindow {
		p.delivered = p.delivered[1:]
	}
	return max(cfg.MinInFlight, len(p.delivered))
}
