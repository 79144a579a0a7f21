package handler

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// maxEndpointLabel is longer than the name of any endpoint.
const maxEndpointLabel = 256

// Metrics returns the valid metrics of the adapter's latest Pong. The caller must not modify them.
func (h *Handler) Metrics() []*adapterpb.Metric {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.metrics
}

func (h *Handler) setMetrics(reported []*adapterpb.Metric) {
	valid, problem := validMetrics(reported)
	if problem != nil {
		h.warnMetrics.Do(func() { h.log.Warn("ignoring some of the adapter's metrics", "error", problem) })
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.metrics = valid
}

// validMetrics returns the metrics that follow the protocol, and the first problem among the others.
func validMetrics(reported []*adapterpb.Metric) (valid []*adapterpb.Metric, problem error) {
	if len(reported) > protocol.MaxProcessMetrics {
		reported = reported[:protocol.MaxProcessMetrics]
		problem = fmt.Errorf("a process can have at most %d metrics", protocol.MaxProcessMetrics)
	}
	type endpoint struct {
		name    string
		receive bool
	}
	accepted := map[endpoint][]*adapterpb.Metric{}
	for _, m := range reported {
		e := endpoint{m.GetEndpoint(), m.GetReceive()}
		if err := checkMetric(m, accepted[e]); err != nil {
			problem = cmp.Or(problem, fmt.Errorf("metric %.80q of endpoint %.80q: %w", m.GetName(), e.name, err))
			continue
		}
		accepted[e] = append(accepted[e], m)
		valid = append(valid, m)
	}
	return valid, problem
}

// checkMetric validates m, given the metrics that its endpoint already has.
func checkMetric(m *adapterpb.Metric, accepted []*adapterpb.Metric) error {
	same := func(other *adapterpb.Metric) bool {
		return other.GetName() == m.GetName() && other.GetCounter() == m.GetCounter()
	}
	switch {
	case len(m.GetEndpoint()) > maxEndpointLabel:
		return errors.New("the endpoint's name is too long")
	case len(accepted) == protocol.MaxEndpointMetrics:
		return fmt.Errorf("an endpoint can have at most %d metrics", protocol.MaxEndpointMetrics)
	case slices.ContainsFunc(accepted, same):
		return errors.New("reported twice")
	}
	return protocol.CheckMetric(m.GetName(), m.GetCounter(), m.GetValue())
}
