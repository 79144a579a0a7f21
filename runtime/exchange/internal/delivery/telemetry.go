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

// TrafficRecorder counts messages. A location is identified by its Record. Messages are counted
// after the commit that keeps a later attempt or owner from counting them again. The methods must
// not block.
type TrafficRecorder interface {
	// Received counts a message that a location has picked up.
	Received(record string, size int64)
	// Completed records the time from picking a message up until its last port had it.
	Completed(record string, latency time.Duration)
	// LocationFailed counts a failed read.
	LocationFailed(record string)
	// MessageFailed counts a message that is suspended, refused, or sent to a failed_to port.
	MessageFailed(record string)
	// Sent counts a message that has arrived at a port.
	Sent(record, port string, size int64, latency time.Duration)
	// PortFailed counts a failed attempt.
	PortFailed(port string)
}

// pickupTime returns when an item was first picked up, possibly by a previous owner.
func pickupTime(fate *pb.Fate) time.Time {
	if ms := fate.GetIntendedAtMs(); ms != 0 {
		return time.UnixMilli(ms)
	}
	return time.Now()
}

// countReceived counts a new item once it has a fate. An at-least-once item leaves no trace if its
// delivery is interrupted, so it counts only when a port has it or it is suspended.
func (rec *recorder) countReceived(f *itemFate, m *Message) {
	if !rec.uncounted {
		return
	}
	fate := f.current()
	leavesNoTrace := f.skipsLedger() && len(fate.GetDelivered()) == 0
	if fate == nil || leavesNoTrace {
		return
	}
	rec.uncounted = false
	rec.to.Traffic.Received(rec.to.Record, ports.SizeOf(m))
}

// countCompleted records the latency of an item. Its parts and results do not count separately.
func (rec *recorder) countCompleted() {
	if rec.sourceID == "" {
		rec.to.Traffic.Completed(rec.to.Record, time.Since(rec.pickedUp))
	}
}

func (rec *recorder) countFailedRead() { rec.to.Traffic.LocationFailed(rec.to.Record) }

func (s *portSend) countSent() {
	if s.state == dropped {
		return
	}
	s.recorder.to.Traffic.Sent(s.recorder.to.Record, s.port, ports.SizeOf(s.m), time.Since(s.recorder.pickedUp))
}

// reportArrival reports an item that the location has picked up for the first time.
func (rec *recorder) reportArrival(fate *itemFate, m *Message) {
	rec.countReceived(fate, m)
	f := rec.to.Arrived
	if f == nil || !rec.fresh {
		return
	}
	rec.fresh = false
	properties := m.GetContext()
	if properties == nil {
		properties = rec.item.GetContext()
	}
	f(rec.to.Location, rec.name(), properties)
}

// spanNames has the operations that get a span.
var spanNames = map[ports.Op]string{ports.OpSend: "send", ports.OpStage: "stage", ports.OpPublish: "publish"}

func (rec *recorder) traced(m *Message) tracing.Message {
	return tracing.Message{ID: rec.id, WholeID: rec.partOf, Location: rec.to.Location, Traceparent: m.GetContext()[tracecontext.ParentProperty]}
}

// traceReceive records the receive span, unless an earlier delivery has picked up the message.
func (rec *recorder) traceReceive(fate *pb.Fate, m *Message) {
	tracer := rec.to.Tracer
	if tracer == nil || fate != nil {
		return
	}
	start := rec.pickedUp
	if rec.sourceID != "" {
		start = time.Now()
	}
	tracer.Received(rec.traced(m), start)
}

// traceResponse makes the response with these properties a child of m.
func (rec *recorder) traceResponse(m *Message, properties map[string]string) {
	if tracer := rec.to.Tracer; tracer != nil {
		properties[tracecontext.ParentProperty] = tracer.Traceparent(rec.traced(m))
	}
}

// tracedCall calls a port within a span, which the message's traceparent names.
func (c *portCaller) tracedCall(ctx context.Context, r ports.Request) (ports.Reply, error) {
	tracer := c.recorder.to.Tracer
	if tracer == nil || spanNames[r.Op] == "" {
		return c.ports.call(ctx, r)
	}
	m := r.Message
	traceparent, end := tracer.Send(c.recorder.traced(m), spanNames[r.Op], r.Port)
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
