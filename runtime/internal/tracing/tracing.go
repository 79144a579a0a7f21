// Package tracing records spans for messages and exports them over OTLP/HTTP.
//
// A message has a receive span, with one child for each attempt to send it. The receive span's ID
// is derived from the message ID, and so is the trace ID unless the message came with one. A new
// owner therefore continues the trace without any stored state. Spans hold only IDs and the names
// of endpoints, because properties and errors may contain content or secrets.
package tracing

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"strconv"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/fairlead-io/fairlead/internal/contract/tracecontext"
)

// Tracer records spans. It is safe for concurrent use, and only Close blocks.
type Tracer struct {
	provider *sdktrace.TracerProvider
	tracer   trace.Tracer
	// ratio samples the traces that start here.
	ratio sdktrace.Sampler
	// abort cancels all exports.
	abort context.CancelFunc
}

// Message identifies a message and its place in a trace.
type Message struct {
	ID, Location string
	// WholeID is the ID of the message that this one was split from, or "".
	WholeID string
	// Traceparent is the value that the message came with. It may be empty or invalid.
	Traceparent string
}

// Received records the receive span of a message, from start until now.
func (t *Tracer) Received(m Message, start time.Time) {
	own, parent := t.contexts(m)
	name, kind := "receive ", trace.SpanKindConsumer
	if m.WholeID != "" {
		name, kind = "part ", trace.SpanKindInternal
	}
	ctx := context.WithValue(trace.ContextWithSpanContext(context.Background(), parent), idsKey{}, own)
	_, span := t.tracer.Start(ctx, name+m.Location, trace.WithSpanKind(kind), trace.WithTimestamp(start), m.attributes())
	span.End()
}

// Traceparent returns the value that makes another message a child of m.
func (t *Tracer) Traceparent(m Message) string {
	own, _ := t.contexts(m)
	return format(own)
}

// Send starts the span of an operation on a port. It returns the traceparent that names the span,
// and a function that ends it. failure is the kind of error, or "".
func (t *Tracer) Send(m Message, operation, port string) (traceparent string, end func(failure string)) {
	own, _ := t.contexts(m)
	_, span := t.tracer.Start(trace.ContextWithSpanContext(context.Background(), own), operation+" "+port,
		trace.WithSpanKind(trace.SpanKindProducer), m.attributes(), trace.WithAttributes(attribute.String("fairlead.port", port)))
	return format(span.SpanContext()), func(failure string) {
		if failure != "" {
			span.SetAttributes(attribute.String("error.type", failure))
			span.SetStatus(codes.Error, "")
		}
		span.End()
	}
}

func (m Message) attributes() trace.SpanStartOption {
	return trace.WithAttributes(attribute.String("messaging.message.id", m.ID), attribute.String("fairlead.location", m.Location))
}

// contexts returns the context of a message's receive span and of its parent. The parent is invalid
// if the trace starts with this message.
func (t *Tracer) contexts(m Message) (own, parent trace.SpanContext) {
	var c trace.SpanContextConfig
	if p, ok := tracecontext.ParseParent(m.Traceparent); ok { // so none of these conversions fails
		c.TraceID, _ = trace.TraceIDFromHex(p.TraceID)
		c.SpanID, _ = trace.SpanIDFromHex(p.SpanID)
		flags, _ := strconv.ParseUint(p.Flags, 16, 8)
		c.TraceFlags = trace.TraceFlags(flags) & trace.FlagsSampled
	} else {
		c.TraceID, _ = deriveIDs(cmp.Or(m.WholeID, m.ID))
		decision := t.ratio.ShouldSample(sdktrace.SamplingParameters{ParentContext: context.Background(), TraceID: c.TraceID}).Decision
		c.TraceFlags = c.TraceFlags.WithSampled(decision == sdktrace.RecordAndSample)
	}
	if c.Remote = m.WholeID == ""; !c.Remote {
		_, c.SpanID = deriveIDs(m.WholeID)
	}
	if c.SpanID.IsValid() {
		parent = trace.NewSpanContext(c)
	}
	_, c.SpanID = deriveIDs(m.ID)
	c.Remote = false
	return trace.NewSpanContext(c), parent
}

// deriveIDs hashes a message ID, because samplers expect uniform IDs.
func deriveIDs(message string) (trace.TraceID, trace.SpanID) {
	sum := sha256.Sum256([]byte(message))
	return trace.TraceID(sum[:16]), trace.SpanID(sum[16:24])
}

func format(c trace.SpanContext) string {
	return "00-" + c.TraceID().String() + "-" + c.SpanID().String() + "-" + c.TraceFlags().String()
}

// idsKey is the context key of the trace.SpanContext whose IDs a new span gets.
type idsKey struct{}

// idGenerator returns the IDs under idsKey, or else a random span ID.
type idGenerator struct{}

// NewIDs implements sdktrace.IDGenerator. Only a receive span can be the root of a trace.
func (idGenerator) NewIDs(ctx context.Context) (trace.TraceID, trace.SpanID) {
	c, _ := ctx.Value(idsKey{}).(trace.SpanContext)
	return c.TraceID(), c.SpanID()
}

// NewSpanID implements sdktrace.IDGenerator.
func (idGenerator) NewSpanID(ctx context.Context, _ trace.TraceID) (id trace.SpanID) {
	if c, ok := ctx.Value(idsKey{}).(trace.SpanContext); ok {
		return c.SpanID()
	}
	_, _ = rand.Read(id[:]) // never fails
	return id
}
