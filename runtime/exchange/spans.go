package exchange

import (
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/tracecontext"
	"github.com/fairlead-io/fairlead/runtime/internal/tracing"
)

// spanNames has the operations that get a span.
var spanNames = map[Op]string{OpSend: "send", OpStage: "stage", OpPublish: "publish"}

func (s *subject) traced(m *Message) tracing.Message {
	t := tracing.Message{ID: s.id, Location: s.r.loc.Name, Traceparent: m.GetContext()[tracecontext.ParentProperty]}
	if s.whole != nil {
		t.WholeID = s.whole.id
	}
	return t
}

// traceReceive records the receive span, unless an earlier delivery has picked up the message.
func (d *delivery) traceReceive() {
	tracer := d.r.e.cfg.Tracer
	if tracer == nil || d.currentFate() != nil {
		return
	}
	start := d.pickedUp
	if d.whole != nil {
		start = time.Now()
	}
	tracer.Received(d.traced(d.m), start)
}

// traceResponse makes the response with these properties a child of m.
func (s *subject) traceResponse(m *Message, properties map[string]string) {
	if tracer := s.r.e.cfg.Tracer; tracer != nil {
		properties[tracecontext.ParentProperty] = tracer.Traceparent(s.traced(m))
	}
}

// tracedCall calls a port within a span, which the message's traceparent names.
func (s *subject) tracedCall(ctx context.Context, r Request) (Reply, error) {
	cfg := &s.r.e.cfg
	if cfg.Tracer == nil || spanNames[r.Op] == "" {
		return cfg.Caller.Call(ctx, cfg.Tenure, r)
	}
	m := r.Message
	traceparent, end := cfg.Tracer.Send(s.traced(m), spanNames[r.Op], r.Port)
	if r.Op.writes() {
		properties := make(map[string]string, len(m.GetContext())+1) // other ports share the original
		maps.Copy(properties, m.GetContext())
		properties[tracecontext.ParentProperty] = traceparent
		r.Message = shallowCopy(m)
		r.Message.Context = properties
	}
	reply, err := cfg.Caller.Call(ctx, cfg.Tenure, r)
	switch {
	case err == nil:
		end("")
	case errors.Is(err, ErrInterrupted):
		end("interrupted")
	default:
		end(strings.ToLower(kindOf(err).String()))
	}
	return reply, err
}
