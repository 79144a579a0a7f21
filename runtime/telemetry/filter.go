package telemetry

import (
	"context"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
)

// SeriesFilter selects series by their labels.
type SeriesFilter = func(labels map[string]string) bool

// NewScopedMetrics is like NewMetrics, but serves only the series that the request's filter selects.
// A nil filter selects all. A filter applies to the request's own snapshot, so that a series counts
// only what the caller may see.
func NewScopedMetrics(snapshot func() Snapshot, filterFor func(context.Context) SeriesFilter, snapshotFor func(context.Context) Snapshot) http.Handler {
	all, slots := NewMetrics(snapshot), make(chan struct{}, maxScrapes)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		filter := filterFor(r.Context())
		if filter == nil {
			all.ServeHTTP(w, r)
			return
		}
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		case <-r.Context().Done():
			http.Error(w, "too many concurrent scrapes; try again later", http.StatusServiceUnavailable)
			return
		}
		registry := newRegistry(func() Snapshot { return snapshotFor(r.Context()) })
		gather := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
			gathered, _ := registry.Gather() // an error leaves the other series intact, and may name a hidden one
			return selectSeries(gathered, filter), nil
		})
		promhttp.HandlerFor(gather, promhttp.HandlerOpts{EnableOpenMetrics: true}).ServeHTTP(w, r)
	})
}

func selectSeries(gathered []*dto.MetricFamily, filter SeriesFilter) []*dto.MetricFamily {
	for _, family := range gathered {
		family.Metric = slices.DeleteFunc(family.Metric, func(m *dto.Metric) bool {
			labels := map[string]string{}
			for _, l := range m.GetLabel() {
				labels[l.GetName()] = l.GetValue()
			}
			return !filter(labels)
		})
	}
	return slices.DeleteFunc(gathered, func(f *dto.MetricFamily) bool { return len(f.Metric) == 0 })
}
