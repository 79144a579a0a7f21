package main

import (
	"errors"

	lru "github.com/hashicorp/golang-lru/v2"
)

// maxHandovers limits the memory for locations that are never reopened.
const maxHandovers = 256

// handover is the unfinished work of a closed location. A deployment closes and reopens a location.
type handover struct {
	alerts *alerts
	mdns   []pendingMDN
}

// handovers is keyed by the location's name.
type handovers = lru.Cache[string, handover]

// handOver must be called after the posters are closed.
func (s *source) handOver() {
	h := handover{alerts: s.alerts}
	for _, p := range s.partners {
		if p.poster != nil {
			h.mdns = append(h.mdns, p.poster.unposted...)
		}
	}
	s.handovers.Add(s.Env.Endpoint, h)
}

// takeOver continues the work that was handed over under a name.
func (s *source) takeOver(name string) {
	h, ok := s.handovers.Get(name)
	if !ok || !s.handovers.Remove(name) {
		return
	}
	s.alerts.inherit(h.alerts)
	for _, m := range h.mdns {
		switch p := s.partners[m.partner]; {
		case p == nil || p.poster == nil:
			m.abandon(s.alerts, errors.New("a deployment removed the partner or its mdn_url"))
		case !p.poster.enqueue(m.originalID, m.packedMDN):
			m.abandon(s.alerts, errors.New("too many MDNs are pending"))
		}
	}
}
