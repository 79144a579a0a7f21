package exchange

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func (w *world) Deliver(ctx context.Context, _ ownership.Tenure, port string, m *Message) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	w.sends[port]++
	if err := w.step(); err != nil {
		return fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	if w.fail != nil {
		if err := w.fail(port, m); err != nil {
			return err
		}
	}
	w.arrived[port] = append(w.arrived[port], m.GetId())
	w.content[m.GetId()] = string(m.GetParts()[0].GetInline())
	if w.lose != nil {
		if err := w.lose(port, m); err != nil {
			return err
		}
	}
	if err := w.step(); err != nil { // the answer is lost
		return fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	return nil
}

// portCaller calls send ports with one request at a time.
type portCaller interface {
	Capabilities(ctx context.Context, port string) Capabilities
	Call(ctx context.Context, t ownership.Tenure, r Request) (Reply, error)
}

// singleCaller is a BatchCaller that makes one call for each request.
type singleCaller struct{ portCaller }

func (c singleCaller) CallBatch(ctx context.Context, t ownership.Tenure, batch []Request) []Result {
	return CallEach(batch, func(r Request) (Reply, error) { return c.Call(ctx, t, r) })
}

func (w *world) Capabilities(_ context.Context, port string) Capabilities {
	return Capabilities{Running: true, Follows: port != w.deaf, Stages: w.folder != nil}
}

func (w *world) Call(ctx context.Context, t ownership.Tenure, r Request) (reply Reply, err error) {
	if w.folder != nil && r.Op != OpSend && r.Op != OpProbe {
		return w.folder.call(ctx, r)
	}
	switch {
	case r.Op == OpProbe:
		reply.Arrival, err = w.Probe(ctx, t, r.Port, r.Message)
	case r.Op != OpSend:
		reply.Arrival = adapterpb.Arrival_ARRIVAL_UNKNOWN
	case r.Growth != nil:
		err = w.DeliverGrowing(ctx, t, r.Port, r.Message, r.Growth)
	default:
		err = w.Deliver(ctx, t, r.Port, r.Message)
	}
	if (err == nil || errors.As(err, new(labAnswer))) && r.WantsResponse && w.response != nil {
		reply.Response = w.response(r.Message)
	}
	return reply, err
}

// DeliverGrowing delivers the message once its content is complete. Here the checksum stands in
// for the content.
func (w *world) DeliverGrowing(ctx context.Context, t ownership.Tenure, port string, m *Message, g *growing.Content) error {
	w.mu.Lock()
	w.followed++
	w.mu.Unlock()
	for {
		now, changed := g.State()
		if now.Broken != nil {
			return Unreachable("content broke off: %v", now.Broken)
		}
		if len(now.SHA256) > 0 {
			whole := proto.CloneOf(m)
			whole.Parts[0].Content = &adapterpb.Part_Inline{Inline: now.SHA256}
			return w.Deliver(ctx, t, port, whole)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ErrInterrupted, ctx.Err())
		}
	}
}

func (w *world) Probe(ctx context.Context, _ ownership.Tenure, port string, m *Message) (adapterpb.Arrival, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.probes++
	if err := w.step(); err != nil {
		return 0, err
	}
	if w.probe != nil {
		return w.probe(port, m), nil
	}
	if slices.Contains(w.arrived[port], m.GetId()) {
		return adapterpb.Arrival_ARRIVAL_ARRIVED, nil
	}
	return adapterpb.Arrival_ARRIVAL_ABSENT, nil
}
