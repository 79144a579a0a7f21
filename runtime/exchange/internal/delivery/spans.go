package delivery

import (
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/tracecontext"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/internal/tracing"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// spanNames has the operations that get a span.
var spanNames = map[ports.Op]string{ports.OpSend: "send", ports.OpStage: "stage", ports.OpPublish: "publish"}

func (j *journal) traced(m *Message) tracing.Message {
	return tracing.Message{ID: j.id, WholeID: j.partOf, Location: j.to.Location, Traceparent: m.GetContext()[tracecontext.ParentProperty]}
}

// traceReceive records the receive span, unless an earlier delivery has picked up the message.
func (j *journal) traceReceive(fate *pb.Fate, m *Message) {
	tracer := j.to.Tracer
	if tracer == nil || fate != nil {
		return
	}
	start := j.pickedUp
	if j.partOf != "" {
		start = time.Now()
	}
	tracer.Received(j.traced(m), start)
}

// traceResponse makes the response with these properties a child of m.
func (j *journal) traceResponse(m *Message, properties map[string]string) {
	if tracer := j.to.Tracer; tracer != nil {
		properties[tracecontext.ParentProperty] = tracer.Traceparent(j.traced(m))
	}
}

// tracedCall calls a port within a span, which the message's traceparent names.
func (c *portCaller) tracedCall(ctx context.Context, r ports.Request) (ports.Reply, error) {
	tracer := c.journal.to.Tracer
	if tracer == nil || spanNames[r.Op] == "" {
		return c.ports.call(ctx, r)
	}
	m := r.Message
	traceparent, end := tracer.Send(c.journal.traced(m), spanNames[r.Op], r.Port)
	if r.Op.Writes() {
		properties := make(map[string]string, len(m.GetContext())+1) // other ports share the original
		maps.Copy(properties, m.GetContext())
		properties[tracecontext.ParentProperty] = traceparent
		r.Message = ports.ShallowCopy(m)
		r.Message.Context = properties
	}
	reply, err := c.ports.call(ctx, r)
	switch {
	case err == nil:
		end("")
	case errors.Is(err, ports.ErrInterrupted):
		end("interrupted")
	default:
		end(strings.ToLower(ports.KindOf(err).String()))
	}
	return reply, err
}
