package sdk

import (
	"fmt"
	"sync"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// AddCounter adds n, which must not be negative, to one of the endpoint's counters. The node exports
// it as fairlead_adapter_events_total{metric="NAME"} until the endpoint closes. The call only
// updates memory, and is safe for concurrent use.
//
// A name has up to 64 lowercase letters, digits and underscores, and starts with a letter. An
// endpoint can have 32 metrics. Invalid calls are ignored, and the first one is logged.
func (e Env) AddCounter(name string, n float64) { e.record(metricID{name: name, counter: true}, n) }

// SetGauge sets one of the endpoint's gauges, which the node exports as
// fairlead_adapter_value{metric="NAME"}. Names and limits are as for [Env.AddCounter].
func (e Env) SetGauge(name string, value float64) { e.record(metricID{name: name}, value) }

func (e Env) record(id metricID, value float64) {
	if e.metrics == nil {
		return
	}
	if err := e.metrics.record(id, value); err != nil {
		e.metrics.warnOnce.Do(func() { e.Log.Warn("ignoring metric", "metric", id.name, "error", err.Error()) })
	}
}

type metricID struct {
	name    string
	counter bool
}

// metricSet holds the metrics of one endpoint. The zero value is empty.
type metricSet struct {
	warnOnce sync.Once

	mu     sync.Mutex
	values map[metricID]float64
}

var errTooManyMetrics = fmt.Errorf("an endpoint can have at most %d metrics", protocol.MaxEndpointMetrics)

func (m *metricSet) record(id metricID, value float64) error {
	if err := protocol.CheckMetric(id.name, id.counter, value); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	previous, exists := m.values[id]
	if !exists && len(m.values) == protocol.MaxEndpointMetrics {
		return errTooManyMetrics
	}
	if id.counter {
		value += previous
	}
	if m.values == nil {
		m.values = map[metricID]float64{}
	}
	m.values[id] = value
	return nil
}

func (m *metricSet) appendTo(all []*adapterpb.Metric, of endpointID) []*adapterpb.Metric {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, value := range m.values {
		all = append(all, &adapterpb.Metric{Endpoint: of.name, Receive: of.receive, Name: id.name, Counter: id.counter, Value: value})
	}
	return all
}

// currentMetrics returns the metrics for a Pong.
func (s *session) currentMetrics() (all []*adapterpb.Metric) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, sc := range s.scopes {
		all = sc.metrics.appendTo(all, id)
	}
	// One more than the limit makes the runtime log that some are missing.
	return all[:min(len(all), protocol.MaxProcessMetrics+1)]
}
