package exchange

import (
	"errors"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/internal/tracing"
	"github.com/fairlead-io/fairlead/runtime/internal/tracing/tracingtest"
)

func TestPartsResponsesAndAttemptsFormOneTrace(t *testing.T) {
	t.Parallel()
	collector := tracingtest.Start(t, "")
	tracer, err := tracing.New(t.Context(), tracing.Config{URL: collector.URL, SampleRatio: 1, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer tracer.Close(t.Context())
	sent := map[string]bool{}
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.items["patient"] = "patient-a,patient-b"
		w.tracer, w.servers = tracer, newQueueServers(w)
		w.probeByContent()
		w.respond()
		w.useSteps(func(l *Location) { l.Ports = []string{"out"} }, splitting(","))
		w.fail = func(_ string, m *Message) error {
			if sent[m.GetContext()["trace.traceparent"]] = true; len(sent) == 1 {
				return errors.New("password hunter2 is wrong")
			}
			return nil
		}
		out := PortPolicy{Attempts: 3, ResponseTo: []string{"back"}}
		w.term(0, map[string]PortPolicy{"out": out, "back": {}})
	})
	want := map[string]int{
		"/receive in": 1, "receive in/part in": 2, "part in/send out": 3, "part in/receive in": 2, "receive in/send back": 2,
	}
	await.Until(t, "all spans are exported", func() bool { return len(collector.Spans()) >= 10 })
	spans, names, got, failures := collector.Spans(), map[string]string{}, map[string]int{}, 0
	for _, s := range spans {
		names[s.ID] = s.Name
	}
	for _, s := range spans {
		got[names[s.Parent]+"/"+s.Name]++
		failures += strings.Count(s.Text, "retryable")
		if s.Trace != spans[0].Trace || strings.HasPrefix(s.Name, "send") != sent["00-"+s.Trace+"-"+s.ID+"-01"] ||
			strings.Contains(s.Text, "hunter2") || strings.Contains(s.Text, "patient") {
			t.Errorf("unexpected span %+v", s)
		}
	}
	if !maps.Equal(got, want) || failures != 1 {
		t.Errorf("parents and children are %v with %d failures; want %v with 1", got, failures, want)
	}
}
