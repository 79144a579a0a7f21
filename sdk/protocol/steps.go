package protocol

import (
	"context"
	"slices"
	"sync"

	"google.golang.org/grpc"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// The client and server in this file give calls to steps the generated codec of frames. The bytes on
// the wire are the same, so the other side may use any codec.

var (
	processRequestSchema = sync.OnceValue(func() schema {
		return newSchema((&adapterpb.ProcessRequest{}).ProtoReflect().Descriptor())
	})
	processResponseSchema = sync.OnceValue(func() schema {
		return newSchema((&adapterpb.ProcessResponse{}).ProtoReflect().Descriptor())
	})
)

// NewStepsClient is a faster [adapterpb.NewStepsClient].
func NewStepsClient(conn grpc.ClientConnInterface) adapterpb.StepsClient {
	return adapterpb.NewStepsClient(stepsConn{conn})
}

type stepsConn struct{ grpc.ClientConnInterface }

// NewStream starts a call to Process, which is the service's only stream.
func (c stepsConn) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	stream, err := c.ClientConnInterface.NewStream(ctx, desc, method, opts...)
	if err != nil {
		return nil, err
	}
	return processClient{stream}, nil
}

type processClient struct{ grpc.ClientStream }

func (s processClient) SendMsg(m any) error {
	return new(frameWriter).send(s.ClientStream, m.(*adapterpb.ProcessRequest), processRequestSchema())
}

func (s processClient) RecvMsg(m any) error {
	return receiveFrame(s.ClientStream, m.(*adapterpb.ProcessResponse), processResponseSchema())
}

// RegisterStepsServer is a faster [adapterpb.RegisterStepsServer].
func RegisterStepsServer(s grpc.ServiceRegistrar, steps adapterpb.StepsServer) {
	service := adapterpb.Steps_ServiceDesc
	service.Streams = slices.Clone(service.Streams)
	process := service.Streams[0].Handler
	service.Streams[0].Handler = func(server any, stream grpc.ServerStream) error {
		return process(server, &processServer{ServerStream: stream})
	}
	s.RegisterService(&service, steps)
}

type processServer struct {
	grpc.ServerStream
	out frameWriter
}

func (s *processServer) SendMsg(m any) error {
	return s.out.send(s.ServerStream, m.(*adapterpb.ProcessResponse), processResponseSchema())
}

func (s *processServer) RecvMsg(m any) error {
	return receiveFrame(s.ServerStream, m.(*adapterpb.ProcessRequest), processRequestSchema())
}
