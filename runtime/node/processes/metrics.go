package processes

import (
	"maps"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/telemetry"
)

// Metrics returns the metrics that the running adapters publish.
func (l *Launcher) Metrics() (all []telemetry.AdapterSample) {
	for id, h := range l.handlers.running() {
		for _, m := range h.Metrics() {
			all = append(all, telemetry.AdapterSample{
				Host: id.host, Adapter: id.adapter, Endpoint: m.GetEndpoint(), Receive: m.GetReceive(),
				Name: m.GetName(), Counter: m.GetCounter(), Value: m.GetValue(),
			})
		}
	}
	return all
}

type handlerID struct{ host, adapter string }

// handlerSet has the newest process of each handler, so that no series is exported twice.
type handlerSet struct {
	mu     sync.Mutex
	newest map[handlerID]*handler.Handler
}

// add keeps h until it exits or is replaced.
func (s *handlerSet) add(id handlerID, h *handler.Handler) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.newest == nil {
		s.newest = map[handlerID]*handler.Handler{}
	}
	s.newest[id] = h
	go func() { // ends with the process
		<-h.Done()
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.newest[id] == h {
			delete(s.newest, id)
		}
	}()
}

func (s *handlerSet) running() map[handlerID]*handler.Handler {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.newest)
}
