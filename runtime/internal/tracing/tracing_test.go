package tracing

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/internal/tracing/tracingtest"
)

func start(t *testing.T, cfg Config) *Tracer {
	t.Helper()
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	tracer, err := New(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tracer.Close(t.Context()) })
	return tracer
}

func flush(t *testing.T, tracer *Tracer) {
	t.Helper()
	if err := tracer.provider.ForceFlush(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func TestNodesAgreeOnIDsAndSampling(t *testing.T) {
	c := tracingtest.Start(t, "Bearer token")
	cfg := Config{URL: c.URL, Headers: map[string]string{"Authorization": "Bearer token"}, SampleRatio: 0.25}
	first, second := start(t, cfg), start(t, cfg)
	sent := map[string]bool{}
	for i := range 400 {
		m := Message{ID: fmt.Sprint(i), Location: "in"}
		first.Received(m, time.Now())
		traceparent, end := second.Send(m, "send", "out")
		end("")
		sent[traceparent] = true
	}
	flush(t, first)
	roots := map[string]bool{}
	for _, s := range c.Spans() {
		roots[s.Trace+s.ID+s.Parent] = true
	}
	flush(t, second)
	sends := c.Spans()[len(roots):]
	if len(roots) < 70 || len(roots) > 130 || len(sends) != len(roots) {
		t.Fatalf("%d receives and %d sends of 400 were sampled", len(roots), len(sends))
	}
	for _, s := range sends {
		if !roots[s.Trace+s.Parent] || !sent["00-"+s.Trace+"-"+s.ID+"-01"] {
			t.Fatalf("span %+v has no parent, or no traceparent names it", s)
		}
	}
}

func TestSendersTraceAndDecisionAreKept(t *testing.T) {
	const id, span = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"
	for ratio, flags := range []string{"01", "00"} {
		c := tracingtest.Start(t, "")
		tracer, m := start(t, Config{URL: c.URL, SampleRatio: float64(ratio)}), Message{ID: "1", Traceparent: "00-" + id + "-" + span + "-" + flags}
		tracer.Received(m, time.Now())
		out, _ := tracer.Send(m, "send", "out")
		flush(t, tracer)
		got := c.Spans()
		if out[3:35] != id || out[53:] != flags || len(got) != 1-ratio || len(got) > 0 && (got[0].Trace != id || got[0].Parent != span) {
			t.Errorf("flags %s: sent %s and exported %+v", flags, out, got)
		}
	}
}

func TestHungCollectorBlocksNothing(t *testing.T) {
	reached := make(chan struct{}, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		select {
		case reached <- struct{}{}:
		default:
		}
		<-r.Context().Done()
	}))
	defer server.Close() // hangs unless Close aborts the export
	tracer := start(t, Config{URL: server.URL, SampleRatio: 1})
	for range 2 * maxQueuedSpans { // a blocking queue would take minutes
		tracer.Received(Message{ID: "1"}, time.Now())
	}
	await.Receive(t, "the first export", reached)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	tracer.Close(ctx)
}

func TestRefusalIsLoggedOnceWithoutSecrets(t *testing.T) {
	var log strings.Builder
	tracer := start(t, Config{
		URL: tracingtest.Start(t, "other").URL, Headers: map[string]string{"Authorization": "Bearer hunter2"}, SampleRatio: 1,
		Log: slog.New(slog.NewTextHandler(&log, nil)),
	})
	for range 2 {
		tracer.Received(Message{ID: "1"}, time.Now())
		flush(t, tracer)
	}
	if got := log.String(); strings.Count(got, "refused ***") != 1 || strings.Contains(got, "hunter2") {
		t.Errorf("the log is %q", got)
	}
}
