package tracing

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"golang.org/x/time/rate"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

const (
	// maxQueuedSpans is the number of spans that wait for export. Further ones are dropped.
	maxQueuedSpans = 8192
	exportInterval = time.Second
	// exportTimeout limits the export of one batch, including retries.
	exportTimeout = 10 * time.Second
	// flushTimeout is how long an unresponsive collector can delay the node's shutdown.
	flushTimeout = 2 * time.Second
	// maxErrorBytes limits a logged error, which may quote the collector's response.
	maxErrorBytes = 400
)

// Config configures a Tracer.
type Config struct {
	// URL is the collector's OTLP/HTTP endpoint for traces, including the path.
	URL string
	// Headers are sent with every export. Their values are secret.
	Headers map[string]string
	// CAFile, if not empty, replaces the system's CA certificates.
	CAFile string
	// SampleRatio is the fraction of new traces to record. Other traces keep their sender's decision.
	SampleRatio float64

	Cluster, Node, Version string
	Log                    *slog.Logger
}

// New returns a Tracer. It does not connect to the collector.
func New(ctx context.Context, cfg Config) (*Tracer, error) {
	client, err := newClient(cfg.CAFile)
	if err != nil {
		return nil, err
	}
	otlp, err := otlptracehttp.New(ctx, otlptracehttp.WithEndpointURL(cfg.URL), otlptracehttp.WithHeaders(cfg.Headers), otlptracehttp.WithHTTPClient(client),
		otlptracehttp.WithRetry(otlptracehttp.RetryConfig{Enabled: true, InitialInterval: time.Second, MaxInterval: exportTimeout / 2, MaxElapsedTime: exportTimeout}))
	if err != nil {
		return nil, fmt.Errorf("create the trace exporter: %w", err)
	}
	t := &Tracer{ratio: sdktrace.TraceIDRatioBased(cfg.SampleRatio)}
	e := &exporter{SpanExporter: otlp, cfg: cfg, client: client, warnings: rate.Sometimes{Interval: time.Minute}}
	e.lifetime, t.abort = context.WithCancel(context.Background())
	t.provider = sdktrace.NewTracerProvider(
		sdktrace.WithBatcher(e, sdktrace.WithMaxQueueSize(maxQueuedSpans), sdktrace.WithBatchTimeout(exportInterval), sdktrace.WithExportTimeout(exportTimeout)),
		sdktrace.WithSampler(sdktrace.ParentBased(t.ratio)), sdktrace.WithIDGenerator(idGenerator{}),
		sdktrace.WithResource(resource.NewSchemaless(
			attribute.String("service.name", "fairlead"), attribute.String("service.namespace", cfg.Cluster),
			attribute.String("service.instance.id", cfg.Node), attribute.String("service.version", cfg.Version),
		)),
	)
	t.tracer = t.provider.Tracer("fairlead")
	return t, nil
}

// Close exports the queued spans. It drops those that are left after flushTimeout or when ctx ends.
func (t *Tracer) Close(ctx context.Context) {
	defer t.abort()
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	_ = t.provider.Shutdown(ctx) // lost spans do not make a shutdown unclean
}

// newClient returns a client that follows no redirects, which would pass the headers on.
func newClient(caFile string) (*http.Client, error) {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, IdleConnTimeout: time.Minute}
	if caFile != "" {
		pem, err := os.ReadFile(caFile)
		if err != nil {
			return nil, fmt.Errorf("tracing.ca_file: %w", err)
		}
		transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool()}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("tracing.ca_file: %s contains no PEM certificates", caFile)
		}
	}
	return &http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}, nil
}

// exporter writes errors to the node's log. OpenTelemetry would print each one to standard error.
type exporter struct {
	sdktrace.SpanExporter
	cfg      Config
	client   *http.Client
	lifetime context.Context
	warnings rate.Sometimes
}

// ExportSpans implements sdktrace.SpanExporter.
func (e *exporter) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(e.lifetime, cancel)()
	if err := e.SpanExporter.ExportSpans(ctx, spans); err != nil && e.lifetime.Err() == nil {
		e.warnings.Do(func() {
			e.cfg.Log.Warn("cannot export spans, so they are dropped; check tracing.url and the collector; delivery is not affected", "error", e.redact(err.Error()))
		})
	}
	return nil
}

// Shutdown implements sdktrace.SpanExporter.
func (e *exporter) Shutdown(ctx context.Context) error {
	e.client.CloseIdleConnections()
	_ = e.SpanExporter.Shutdown(ctx) // fails only if ctx has ended
	return nil
}

// redact removes header values, which a collector may repeat when it refuses them.
func (e *exporter) redact(text string) string {
	for _, value := range e.cfg.Headers {
		text = credential.Hide(text, strings.Fields(value)...)
	}
	return plaintext.Cut(text, maxErrorBytes)
}
