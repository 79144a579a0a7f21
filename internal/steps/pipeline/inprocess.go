package pipeline

import (
	"cmp"
	"context"
	"io"

	"google.golang.org/grpc"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// InProcess returns a Process that calls a server directly. It is for tests of steps.
func InProcess(server adapterpb.StepsServer) Process {
	ctx, cancel := context.WithCancel(context.Background())
	return &inProcess{server: server, ctx: ctx, cancel: cancel}
}

type inProcess struct {
	server adapterpb.StepsServer
	ctx    context.Context
	cancel context.CancelFunc
}

func (p *inProcess) Steps() adapterpb.StepsClient { return p }
func (p *inProcess) Done() <-chan struct{}        { return p.ctx.Done() }
func (p *inProcess) Close() error                 { p.cancel(); return nil }

func (p *inProcess) CheckStep(ctx context.Context, c *adapterpb.StepConfig, _ ...grpc.CallOption) (*adapterpb.CheckResponse, error) {
	return p.server.CheckStep(ctx, c)
}

func (p *inProcess) OpenStep(ctx context.Context, c *adapterpb.StepConfig, _ ...grpc.CallOption) (*adapterpb.StepState, error) {
	return p.server.OpenStep(ctx, c)
}

func (p *inProcess) CloseStep(ctx context.Context, r *adapterpb.CloseStepRequest, _ ...grpc.CallOption) (*adapterpb.CloseStepResponse, error) {
	return p.server.CloseStep(ctx, r)
}

func (p *inProcess) Process(ctx context.Context, r *adapterpb.ProcessRequest, _ ...grpc.CallOption) (grpc.ServerStreamingClient[adapterpb.ProcessResponse], error) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(p.ctx, func() { cancel(io.ErrUnexpectedEOF) })
	s := &responseStream{ctx: ctx, responses: make(chan *adapterpb.ProcessResponse)}
	go func() { // ends with the call, like the handler of a gRPC server
		defer stop()
		cancel(cmp.Or(p.server.Process(r, serverSide{responseStream: s}), io.EOF))
	}()
	return clientSide{responseStream: s}, nil
}

// responseStream connects the two sides of a Process call.
type responseStream struct {
	ctx       context.Context
	responses chan *adapterpb.ProcessResponse
}

type serverSide struct {
	grpc.ServerStream
	*responseStream
}

func (s serverSide) Context() context.Context { return s.ctx }

func (s serverSide) Send(r *adapterpb.ProcessResponse) error {
	select {
	case s.responses <- r:
		return nil
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
}

type clientSide struct {
	grpc.ClientStream
	*responseStream
}

func (c clientSide) Recv() (*adapterpb.ProcessResponse, error) {
	select {
	case r := <-c.responses:
		return r, nil
	case <-c.ctx.Done():
		return nil, context.Cause(c.ctx)
	}
}
