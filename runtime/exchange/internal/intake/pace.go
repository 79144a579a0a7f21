package intake

import "time"

// paceWindow is how much work a paced location has in flight beyond its minimum.
const paceWindow = 2 * time.Second

// pace limits the items in flight to the number that were just delivered. At a slow server, more would
// only wait for a connection, where they time out, delay a stop, and are in doubt after a crash.
type pace struct {
	// delivered has the times of the latest deliveries, oldest first, and at most max_in_flight.
	delivered []time.Time
}

func (p *pace) record(cfg *Config) {
	if cfg.MinInFlight == 0 {
		return
	}
	p.delivered = append(p.delivered, cfg.Now())
	if len(p.delivered) > cfg.MaxInFlight {
		p.delivered = p.delivered[1:]
	}
}

// limit returns how many items may be in flight now.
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
